import type { DeploymentSpec, HostFacts } from '../../../../src/contract/deployment/deployment.ts';
import type { BlockDevice } from '../../../../src/contract/host-api/blockDevice.ts';
import { blockDevices } from '../../../../src/provision/blockDevices.ts';
import { withLineBreak } from '../../../../src/provision/namesInLines.ts';
import type { XmlElement } from '../../../../src/util/xml.ts';
import { parseCib } from '../cib/xml.ts';
import type { Node } from '../context.ts';
import type { Distribution } from '../distributions/distribution.ts';
import { distribution } from '../distributions/families.ts';
import { outputIfThere } from '../facts/answers.ts';
import { type DispatchFacts, dispatchFacts } from '../facts/dispatchFacts.ts';
import { type ExistingCluster, existingCluster } from '../facts/existingCluster.ts';
import { describeDistribution } from '../facts/osRelease.ts';
import { type Probe, probeOf } from '../facts/probe.ts';
import { type Watchdogs, watchdogsOf } from '../facts/watchdogs.ts';
import { type Firewall, firewallsOf, migrationPortsOf } from '../firewall/firewall.ts';
import { type Ports } from '../firewall/rules.ts';
import { type Confinement, confinementOf } from './confinement/confinement.ts';
import { needsOf, type PackagePlan, plainNeed, planPackages } from './packages/packagePlan.ts';

/** What planning needs to know about a host. */
export interface Inspection {
  node: Node;
  /** Output of `uname -n`. */
  hostname: string;
  machineId: string;
  distribution: Distribution;
  release: Pick<HostFacts['distribution'], 'prettyName' | 'tested'>;
  packages: PackagePlan;
  existing: ExistingCluster;
  devices: BlockDevice[];
  dispatch: DispatchFacts;
  watchdogs: Watchdogs;
  confinement: Confinement;
  firewalls: Firewall[];
  migrationPorts: Ports;
  /** Names of the VMs that libvirt starts at a boot. Absent on a member of the cluster. */
  autostart?: string[] | undefined;
  /** The live CIB. Null while Pacemaker is not running. */
  cib: XmlElement | null;
}

export async function inspect(node: Node, spec: DeploymentSpec, signal: AbortSignal): Promise<Inspection> {
  const probe = probeOf(node.remote, signal);
  const release = describeDistribution((await probe.text('/etc/os-release')) ?? '');
  const family = distribution(release.family, node.name, release.prettyName);
  const [hostname, machineId, packages, existing, devices, dispatch, watchdogs] = await Promise.all([
    probe.output('uname', '-n'),
    probe.text('/etc/machine-id'),
    planPackages(
      probe,
      node,
      family,
      [
        ...needsOf(spec.fencing, family),
        ...(spec.witness === undefined ? [] : [plainNeed('corosync-qdevice')]),
      ],
      signal,
    ),
    existingCluster(probe),
    blockDevices(probe),
    dispatchFacts(probe),
    watchdogsOf(probe),
  ]);
  const [confinement, firewalls, migrationPorts] = await Promise.all([
    confinementOf(probe),
    firewallsOf(probe),
    migrationPortsOf(probe),
  ]);
  return {
    node,
    hostname: hostname.trim(),
    machineId: (machineId ?? '').trim(),
    distribution: family,
    release,
    packages,
    existing,
    devices,
    dispatch,
    watchdogs,
    confinement,
    firewalls,
    migrationPorts,
    autostart: existing.pacemakerRunning ? undefined : await autostartOf(probe),
    cib: existing.pacemakerRunning ? await liveCib(probe) : null,
  };
}

const AUTOSTART = '/etc/libvirt/qemu/autostart';

/** libvirt has a link there for each, and no such folder before the first. */
export async function autostartOf(probe: Probe): Promise<string[]> {
  const listed = await outputIfThere(probe, AUTOSTART, ['ls', `--ignore=${withLineBreak}`, AUTOSTART]);
  return listed?.split('\n').flatMap((file) => /^(.+)\.xml$/s.exec(file)?.[1] ?? []) ?? [];
}

/** Null while Pacemaker does not answer. */
export async function liveCib(probe: Probe): Promise<XmlElement | null> {
  const answer = await probe.xml('cibadmin', '--query');
  return answer.code === 0 ? parseCib(answer.stdout) : null;
}

/** The machine whose `corosync-qnetd` gives two hosts a third vote. */
export type WitnessMachine = Pick<Inspection, 'node' | 'distribution' | 'packages' | 'firewalls'> & {
  /** From where each host reaches it, and at which address. */
  routes: { source: string; target: string }[];
};
