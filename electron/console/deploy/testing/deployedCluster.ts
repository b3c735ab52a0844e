import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { wantedConfiguration } from '../cib/cib.ts';
import { parseCib, toXml } from '../cib/xml.ts';
import { debian } from '../distributions/debian.ts';
import type { Design } from '../plan/design.ts';
import { filesOf, manifestOf } from '../plan/files.ts';
import type { Inspection } from '../plan/inspection.ts';
import { ScriptedHost } from './scriptedHost.ts';

const clusterId = 'c1';
const idsOf = ({ hosts }: DeploymentSpec) =>
  Object.fromEntries(hosts.map(({ nodeName }, index) => [nodeName, index + 1]));
const key = (name: string) => `ssh-ed25519 ${name.padEnd(68, 'A')}`;

/**
 * A running cluster that matches its design in every detail. A plan for `wanted` starts from what `spec`
 * deployed.
 */
export function deployedCluster(
  spec: DeploymentSpec,
  wanted: DeploymentSpec = spec,
): { design: Design; hosts: ScriptedHost[] } {
  const timing = { watchdogS: 5, msgwaitS: 10 };
  const live = `<cib>${toXml(wantedConfiguration(spec, timing))}</cib>`;
  const hosts = spec.hosts.map(({ nodeName }) => new ScriptedHost(nodeName));
  const inspections = spec.hosts.map(({ nodeName, hostId }, index): Inspection => {
    const remote = hosts[index] ?? new ScriptedHost(nodeName);
    remote.answer = (argv) => (argv.join(' ') === 'cibadmin --query' ? { stdout: live } : undefined);
    return {
      node: { name: nodeName, hostId, remote },
      hostname: nodeName,
      machineId: `id-of-${nodeName}`,
      distribution: debian,
      release: { prettyName: 'Debian 13', tested: true },
      packages: { wanted: [], missing: [], added: [], unavailable: [], cutOff: null },
      existing: {
        corosyncRunning: true,
        running: { clusterName: spec.clusterName, addresses: [] },
        pacemakerRunning: true,
        configuredResources: true,
        manifest: {
          ...{ format: 1, clusterId, vmclVersion: '1', writtenAt: 0 },
          ...{ files: [], packages: [], units: [] },
        },
        record: { format: 1, clusterId, nodeIds: idsOf(spec), spec },
      },
      devices: [],
      dispatch: { keys: { client: key(nodeName), host: key(nodeName) }, rootLocked: false },
      watchdogs: { devices: ['/dev/watchdog'], driver: null },
      confinement: { selinux: false },
      firewalls: [],
      migrationPorts: { protocol: 'tcp', first: 49152, last: 49215 },
      cib: parseCib(live),
    };
  });
  const [leader] = inspections;
  if (leader === undefined) throw new RangeError('A cluster has hosts.');
  const designFor = (one: DeploymentSpec): Design => ({
    ...{ spec: one, timing, clusterId, hosts: inspections, leader: leader.node },
    confNodes: one.hosts.map((host, index) => ({ ...host, name: host.nodeName, nodeId: index + 1 })),
    nodeIds: idsOf(one),
    ...{ secrets: { authkey: null, clusterKey: null }, secretParameters: new Set() },
    resources: { version: '1', files: [] },
  });
  for (const inspection of inspections) {
    const deployed = designFor(spec);
    const files = filesOf(deployed, inspection);
    const remote = hosts.find(({ label }) => label === inspection.node.name);
    for (const { path, bytes, mode } of [...files, manifestOf(deployed, inspection, files)]) {
      if (bytes !== null) remote?.files.set(path, { content: bytes, mode });
    }
  }
  return { design: designFor(wanted), hosts };
}
