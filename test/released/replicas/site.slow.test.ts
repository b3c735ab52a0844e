import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { uuidOf } from '../../../src/embedded/description.ts';
import { hourMs } from '../../../src/util/units.ts';
import { seen, startConsole } from '../embeddedConsole.ts';
import { lost } from '../lost.ts';
import { Release } from '../release.ts';
import { keeperIn, localShownBy } from '../vmware/shown.ts';
import { VmwareFixture } from '../vmware/vmwareFixture.ts';

const sites = [
  ['format 1', join(import.meta.dirname, 'format-1-local')],
  ...Release.all()
    .filter((release) => release.has('local'))
    .map((release) => [release.version, release.path('local')]),
];

test.each(sites)(
  'a site of %s without shared storage opens its vault, and starts VMs from its replicas',
  async (_name, folder) => {
    const copy = new VmwareFixture(folder).copy();
    // By today's date, its replicas would be beyond their limit of a day.
    const realNow = Date.now;
    const ageMs = realNow() - copy.json('site/shown.json').failovers[0].details.times.ended;
    const clock = vi.spyOn(Date, 'now').mockImplementation(() => realNow() - ageMs + hourMs);
    onTestFinished(() => clock.mockRestore());
    const core = await startConsole(copy.unpackSite({ keepsTimes: true }), '/nonexistent');
    onTestFinished(async () => {
      await core.stop();
      copy.discard();
    });
    const until = (what, holds) =>
      seen(core, what, (now) => {
        const sections = keeperIn(now);
        return sections && holds(sections) ? sections : undefined;
      });
    const sections = await until(
      'the loss',
      ({ replicas, vmware }) => replicas && vmware.keeper.hosts[0].silent,
    );
    expect(lost(localShownBy(sections), copy.json('site/shown.json'))).toEqual([]);
    const clusterId = sections.cluster.id;
    const { points, damaged } = await core.call('backups.points', {
      clusterId,
      node: sections.system.nodeName,
      folder: 'vault://far',
      vm: uuidOf('db'),
    });
    expect([points.length > 0, damaged]).toEqual([true, []]);

    await core.call('vmware.confirmOff', { clusterId, target: 'esxi-1', confirm: 'esxi-1' });
    await until('crm on ESXi', ({ vmware }) =>
      vmware.keeper.hosts[1].state?.vms.some(({ name, power }) => name === 'crm' && power === 'on'),
    );
    // db starts from its own disk, which must not seem older than its replica after a restart of the console.
    for (const vm of ['intranet', 'db'])
      await seen(core, `${vm} on KVM`, ({ hosts }) =>
        hosts.find((host) =>
          host.sections.vms?.vms.some(({ name, state }) => name === vm && state === 'running'),
        ),
      );
  },
);
