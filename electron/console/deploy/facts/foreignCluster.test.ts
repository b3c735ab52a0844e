import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { carryOut } from '../deploy.ts';
import { applyStep } from '../execute/applyStep.ts';
import { withNewSecrets } from '../plan/design.ts';
import { COROSYNC_CONF, filesOf, manifestOf } from '../plan/files.ts';
import { plan, prepare } from '../plan/plan.ts';
import { inOrder } from '../plan/step.ts';
import { deploymentSteps } from '../plan/steps.ts';
import { checkExisting } from '../preflight/existing.ts';
import { recordPath } from '../record.ts';
import { survey } from '../removal/installed.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { specOf } from '../testing/specs.ts';
import { existingCluster } from './existingCluster.ts';
import { probeOf } from './probe.ts';

const fixture = (name: string) => readFile(new URL(`../testing/fixtures/${name}`, import.meta.url), 'utf8');

interface Found {
  /** Name of a fixture. */
  conf?: string;
  /** States of Corosync, Pacemaker, pacemaker_remote and pve-cluster. */
  units?: string[];
  /** Output of corosync-cmapctl. Absent if it fails. */
  cmap?: string;
  resources?: boolean;
  manifest?: string;
}

async function hostWith({
  conf,
  units = [],
  cmap,
  resources = false,
  manifest,
}: Found): Promise<ScriptedHost> {
  const host = new ScriptedHost('n1');
  const put = (path: string, text: string) => host.writeFile(path, text, { mode: '0644' });
  if (conf !== undefined) await put('/etc/corosync/corosync.conf', await fixture(conf));
  if (manifest !== undefined) {
    await put(
      hostPaths.manifest,
      JSON.stringify({
        ...{ format: 1, clusterId: manifest, vmclVersion: '1', writtenAt: 0 },
        ...{ files: [], packages: [], units: [] },
      }),
    );
  }
  const states = [0, 1, 2, 3].map((at) => units[at] ?? 'inactive').join('\n');
  host.answer = ([command, first]) => {
    if (command === 'systemctl' && first === 'is-active') return { code: 3, stdout: `${states}\n` };
    if (command === 'corosync-cmapctl') return cmap === undefined ? { code: 1 } : { stdout: cmap };
    if (command === 'grep') return { code: resources ? 0 : 1 };
    return undefined;
  };
  return host;
}

const running = ['active', 'active'];
const example = `totem.cluster_name (str) = debian
nodelist.node.0.ring0_addr (str) = 127.0.0.1
runtime.members.1.ip (str) = r(0) ip(127.0.0.1) 
`;
const phones = `totem.cluster_name (str) = phones
totem.interface.0.bindnetaddr (str) = 192.0.2.0
runtime.members.1.ip (str) = r(0) ip(192.0.2.11) 
runtime.members.2.ip (str) = r(0) ip(192.0.2.12) 
`;
const without = 'corosync-without-nodelist.conf';
const debian = 'corosync-debian-12.conf';

describe('a host', () => {
  it.each<[string, Found, string]>([
    ['without anything', {}, 'n1 belongs to no cluster.'],
    [
      "with a running package's example",
      { conf: debian, units: running, cmap: example },
      'n1 belongs to no cluster.',
    ],
    [
      'of a running multicast cluster',
      { conf: without, units: running, cmap: phones },
      'n1 is in another cluster, “phones”.',
    ],
    ['of a stopped multicast cluster', { conf: without }, 'n1 is in another cluster, “phones”.'],
    [
      'that runs, with resources',
      { conf: without, units: running, cmap: phones, resources: true },
      'n1 is in another cluster, “phones”.',
    ],
    ['whose file has been deleted', { units: running, cmap: phones }, 'n1 is in another cluster, “phones”.'],
    [
      'whose file has been replaced',
      { conf: debian, units: running, cmap: phones },
      'n1 is in another cluster, “phones”.',
    ],
    [
      'whose file cannot be read',
      { conf: 'poison-pill.bin', units: running, cmap: phones },
      'n1 is in another cluster, “phones”.',
    ],
    [
      'whose Corosync does not answer',
      { conf: debian, units: running },
      'n1 runs Corosync, but does not say for which cluster.',
    ],
    [
      'whose Pacemaker has resources',
      { conf: debian, units: running, cmap: example, resources: true },
      'n1 is in another cluster.',
    ],
    [
      'with a stopped Pacemaker with resources',
      { resources: true },
      'Pacemaker on n1 still has the resources of an earlier cluster.',
    ],
    ['that is a remote node', { units: ['inactive', 'inactive', 'active'] }, 'n1 is in another cluster.'],
    [
      'of Proxmox VE alone',
      { units: ['inactive', 'inactive', 'inactive', 'active'] },
      'n1 is a host of Proxmox VE.',
    ],
    [
      'with a deployment begun by us',
      { manifest: 'ours', conf: debian, units: running, cmap: example },
      'n1 belongs to this cluster already.',
    ],
    [
      'with what a failed deployment to other hosts has left',
      { manifest: 'other', conf: debian, units: running, cmap: example },
      'n1 belongs to no cluster.',
    ],
    [
      'with the same, and a corosync.conf that someone has written since',
      { manifest: 'other', conf: without },
      'n1 is in another cluster, “phones”.',
    ],
    [
      'with the same, and resources',
      { manifest: 'other', resources: true },
      'Pacemaker on n1 still has the resources of an earlier cluster.',
    ],
    [
      'formerly ours, now in another cluster',
      { manifest: 'ours', conf: without, units: running, cmap: phones },
      'n1 is in another cluster, “phones”.',
    ],
  ])('%s', async (_, found, title) => {
    const remote = await hostWith(found);
    const existing = await existingCluster(probeOf(remote));
    const inspection = { node: { name: 'n1', hostId: 'n1', remote }, existing, devices: [] };
    expect(checkExisting(inspection, specOf(3), 'ours').map((finding) => finding.title)).toEqual([title]);
  });
});

describe('a host in another cluster', () => {
  const signal = new AbortController().signal;
  const reporter = { step: () => undefined, finding: () => undefined };
  const resources = { version: '1', files: [] };

  /** Also answers the other queries that planning makes. */
  async function inspectable(found: Found): Promise<ScriptedHost> {
    const remote = await hostWith(found);
    await remote.writeFile('/etc/os-release', 'ID=debian\nVERSION_ID=12\n', { mode: '0644' });
    const others = remote.answer;
    remote.answer = (argv, options) =>
      argv[0] === 'lsblk' ? { stdout: '{"blockdevices":[]}' } : others(argv, options);
    return remote;
  }

  it('gets no plan, whichever operation asks for one', async () => {
    const remote = await inspectable({ conf: without, units: ['active'], cmap: phones });
    const spec = specOf(3);
    const hosts = new Map(spec.hosts.map(({ hostId }) => [hostId, remote]));
    await expect(plan(spec, { hosts, resources, signal })).rejects.toMatchObject({
      info: { kind: 'conflict', message: 'n1 is in another cluster, “phones”.' },
    });
  });

  it.each([COROSYNC_CONF, recordPath, hostPaths.hostConfig])(
    'is none of Minime if its deployment was cut off after %s: it can go to other hosts, under another name',
    async (last) => {
      const remote = await inspectable({});
      const contextOf = ({ hosts }: DeploymentSpec) => ({
        ...{ hosts: new Map(hosts.map(({ hostId }) => [hostId, remote])), resources, signal },
      });
      const first = specOf(3);
      const cutOff = withNewSecrets(await prepare(first, contextOf(first)));
      const [host] = cutOff.hosts;
      if (host === undefined) throw new Error('a deployment has hosts');
      const files = filesOf(cutOff, host);
      const written = files.slice(0, files.findIndex(({ path }) => path === last) + 1);
      for (const { path, bytes, mode } of [manifestOf(cutOff, host, files), ...written])
        await remote.writeFile(path, bytes ?? '', { mode });

      const next = specOf(2, { clusterName: 'lab' });
      const steps = deploymentSteps(withNewSecrets(await prepare(next, contextOf(next))), signal);
      // If the old corosync.conf outlived the manifest that lists it, the attempt after this one would be refused.
      const isFirst = inOrder(steps)[0]?.id === 'n1/packages/left-over';
      expect(isFirst).toBe(last === COROSYNC_CONF);
    },
  );

  it('is left alone if it joined that cluster during a deployment', async () => {
    const remote = await inspectable({});
    const spec = specOf(3);
    const context = { hosts: new Map(spec.hosts.map(({ hostId }) => [hostId, remote])), resources, signal };
    const prepared = withNewSecrets(await prepare(spec, context));
    remote.answer = (await hostWith({ units: running, cmap: phones })).answer;

    const steps = deploymentSteps(prepared, signal);
    const write = steps.find(({ id }) => id === 'n1/files/etc/corosync/corosync.conf');
    if (write === undefined) throw new Error('a deployment writes corosync.conf');
    await expect(
      applyStep(
        write,
        signal,
        () => undefined,
        () => undefined,
      ),
    ).rejects.toMatchObject({ kind: 'conflict' });
    expect(remote.files.has('/etc/corosync/corosync.conf')).toBe(false);

    await expect(carryOut(prepared, { ...context, reporter })).rejects.toBeInstanceOf(MinimeError);
    expect(remote.commands.filter((command) => /^systemctl (stop|disable|restart)/.test(command))).toEqual(
      [],
    );
  });

  it('is not cleaned up when its former cluster is removed', async () => {
    const remote = await hostWith({ manifest: 'ours', conf: without, units: running, cmap: phones });
    await remote.writeFile('/etc/os-release', 'ID=debian\nVERSION_ID=12\n', { mode: '0644' });
    await remote.writeFile(
      hostPaths.hostConfig,
      JSON.stringify({
        ...{ format: 1, clusterId: 'ours', clusterName: 'office', nodeName: 'n1', quorumDisks: [] },
        ...{ fencing: { method: 'sbd-watchdog', devices: [] }, sharedFolders: [] },
      }),
      { mode: '0600' },
    );
    const cluster = { clusterId: 'ours', members: [{ nodeName: 'n1', hostId: 'id-1' }] };
    const context = { hosts: new Map([['id-1', remote]]), resources, reporter, signal };
    await expect(survey(cluster, context)).rejects.toMatchObject({
      info: { kind: 'conflict', message: 'n1 is in another cluster, “phones”.' },
    });
  });
});
