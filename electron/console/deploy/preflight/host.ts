import type { HostFacts } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { knowsNosymfollow } from '../../../../src/contract/host-api/mountVersion.ts';
import { libvirtControl } from '../../../../src/provision/libvirtDaemons.ts';
import { MiB } from '../../../../src/util/units.ts';
import type { Probe } from '../facts/probe.ts';
import type { Inspection } from '../plan/inspection.ts';
import { nodeFindings } from '../plan/packages/nodeFindings.ts';
import { untestedRelease } from '../plan/warnings.ts';
import { bad, good } from './findings.ts';

/** Space for the packages with some reserve, and the space needed if they are already installed. */
const ROOM_FOR_PACKAGES = 800 * MiB;
const ROOM_OTHERWISE = 64 * MiB;

export function checkDistribution({ node, release }: Pick<Inspection, 'node' | 'release'>): Finding[] {
  const host = node.name;
  return release.tested
    ? [good('distribution', `${host} runs ${release.prettyName}.`, { host })]
    : [untestedRelease({ node, release })];
}

export function checkPackages({ node, packages }: Pick<Inspection, 'node' | 'packages'>): Finding[] {
  const host = node.name;
  const plan = packages.node;
  const missing = [...(plan !== undefined && 'name' in plan ? [plan.name] : []), ...packages.missing];
  return [
    ...packages.unavailable.map((capability) =>
      bad('package-unavailable', `${host} has no source for ${capability}.`, {
        host,
        subject: capability,
        cause: 'None of its package repositories offers it.',
        remedy:
          'Enable the high-availability repository of the distribution, or install the package by hand.',
      }),
    ),
    ...nodeFindings(host, plan),
    ...(packages.unavailable.length === 0
      ? [
          good(
            'packages',
            missing.length === 0 ? `${host} has all packages.` : `${host} can install ${missing.join(', ')}.`,
            { host },
          ),
        ]
      : []),
  ];
}

export function checkAddresses(
  host: string,
  chosen: readonly string[],
  present: HostFacts['addresses'],
): Finding[] {
  const missing = chosen.filter((address) => !present.some((one) => one.address === address));
  if (missing.length === 0) return [good('addresses', `${host} has its heartbeat addresses.`, { host })];
  return missing.map((address) =>
    bad('address-missing', `${host} does not have the address ${address}.`, {
      host,
      subject: address,
      cause: `Its addresses are ${present.map((one) => one.address).join(', ')}.`,
      remedy: 'Choose one of these, or configure the network of this host.',
    }),
  );
}

export async function checkSpace(probe: Probe, inspection: Inspection): Promise<Finding[]> {
  const host = inspection.node.name;
  const { missing, node } = inspection.packages;
  const installs = missing.length > 0 || (node !== undefined && node.nodes.good === undefined);
  const needed = installs ? ROOM_FOR_PACKAGES : ROOM_OTHERWISE;
  const answer = await probe.output(
    'df',
    '--output=avail,target',
    '--block-size=1',
    '/',
    '/usr',
    '/var',
    '/etc',
  );
  const tight = new Map<string, number>();
  for (const line of answer.trim().split('\n').slice(1)) {
    const [available = '0', target = ''] = line.trim().split(/\s+/);
    if (Number(available) < needed) tight.set(target, Number(available));
  }
  if (tight.size === 0) return [good('space', `${host} has room on its disks.`, { host })];
  return [...tight].map(([target, available]) =>
    bad('disk-full', `${target} on ${host} is too full.`, {
      host,
      subject: target,
      cause: `${Math.floor(available / MiB)} MiB are free, ${Math.ceil(needed / MiB)} MiB are needed.`,
      remedy: 'Free space on this file system.',
    }),
  );
}

/**
 * Symbolic links on a quorum disk must not be followed: anyone who can write to the storage could make root
 * write to other places.
 */
export async function checkMount(probe: Pick<Probe, 'exec'>, host: string): Promise<Finding[]> {
  const { stdout } = await probe.exec('mount', '--version');
  if (knowsNosymfollow(stdout)) return [good('mount', `${host} can mount quorum disks.`, { host })];
  return [
    bad('mount-too-old', `${host} cannot mount quorum disks safely.`, {
      host,
      cause: `It has ${stdout.trim()}; the option "nosymfollow" needs util-linux 2.37 and Linux 5.10.`,
      remedy: 'Upgrade the distribution of this host.',
    }),
  ];
}

export async function checkHypervisor(probe: Probe, host: string): Promise<Finding[]> {
  const answer = await probe.exec('virsh', '--connect', 'qemu:///system', 'uri');
  if (answer.code === 0) return [good('hypervisor', `libvirt on ${host} answers.`, { host })];
  return [
    bad('hypervisor-down', `libvirt on ${host} does not answer.`, {
      host,
      cause: answer.stderr.trim().split('\n').at(-1) || 'virsh is not installed.',
      remedy: `Start it with: ${libvirtControl('enable --now')}.`,
    }),
  ];
}
