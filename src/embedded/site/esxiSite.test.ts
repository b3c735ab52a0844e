import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { embeddedOptionsSchema } from '../../contract/console-api/embedded.ts';
import { MiB } from '../../util/units.ts';
import { VirtualClock } from '../testing/virtualClock.ts';
import { labTiming } from '../timing.ts';
import { act } from './act.ts';
import { designSite, type SiteDesign } from './design.ts';
import { faultsOf } from './faults.ts';
import { Rig } from './rig.ts';

const designOf = (options: object): SiteDesign['clusters'] =>
  designSite(embeddedOptionsSchema.parse(options)).clusters;

describe('the ESXi hosts of a site', () => {
  let folder: string;
  let rigs: Rig[] = [];

  /** Time stands still, so no Linux host boots. */
  async function reopen(): Promise<Rig['cluster']> {
    for (const rig of rigs) await rig.stop();
    const ignore = (): void => undefined;
    const options = {
      folder,
      timing: labTiming,
      version: '0',
      log: ignore,
      onBooted: ignore,
      onChange: ignore,
    };
    rigs = designOf({}).map((design) => new Rig({ ...options, design, clock: new VirtualClock() }));
    const [rig] = rigs;
    if (rig === undefined) throw new Error('the site has no cluster');
    await rig.start();
    return rig.cluster;
  }

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-esxi-'));
  });
  afterEach(async () => {
    for (const rig of rigs.splice(0)) await rig.stop();
    await rm(folder, { recursive: true, force: true });
  });

  it('are only in the usual one, unless they are asked for', () => {
    const sites = [{}, { hosts: 1, esxi: true }, { hosts: 5 }, { vms: 20 }, { bare: true }, { esxi: false }];
    expect(sites.map((each) => designOf(each)[0]?.esxi?.hosts.length ?? 0)).toEqual([2, 2, 0, 0, 0, 0]);
  });

  it('keep their VMs, snapshots and disks while the console is closed', async () => {
    const before = await reopen();
    before.esxi.diskOf('crm').write(MiB, Buffer.from('below'));
    before.esxi.snapshot('crm', 'before the update');
    before.esxi.diskOf('crm').write(MiB + 5, Buffer.from(' above'));
    before.esxi.shutDownVm('intranet');
    const { datastores, vms } = before.esxi.state('esxi-1');
    const { esxi, engine } = await reopen();
    expect(esxi.state('esxi-1')).toMatchObject({
      datastores,
      vms: vms.map(({ id, uuid, power, snapshots }) => ({ id, uuid, power, snapshots })),
    });
    expect(String(esxi.diskOf('crm').read(MiB, 11))).toBe('below above');
    expect(engine.documents.all()).toEqual([['vmware-1', expect.stringContaining('esxi-2.invalid')]]);
  });

  it.each(['power', 'network', 'storage', 'hostd'] as const)(
    'keep a fault of the %s until it is undone',
    async (part) => {
      await reopen();
      await act(rigs, { kind: 'esxi', host: 'esxi-2', part, works: false });
      const cluster = await reopen();
      const faults = faultsOf(cluster, []);
      expect(faults.map(({ id }) => id)).toEqual([`esxi-${part}-esxi-2`]);
      for (const { undo } of faults) await act(rigs, undo);
      expect(faultsOf(cluster, [])).toEqual([]);
    },
  );
});
