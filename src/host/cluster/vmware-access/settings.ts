import { z } from 'zod';
import { MinimeError } from '../../../contract/errors.ts';
import { kvmMoveSchema } from '../../../contract/host-api/kvmMove.ts';
import {
  type KnownVmwareHost,
  noVmware,
  type VmwareSettings,
  vmwareSettingsSchema,
} from '../../../contract/vmware/vmwareSettings.ts';
import { clusterHosts, type Host } from '../../host.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';
import { readVmwareStatus } from '../run-files/vmwareStatus.ts';

export const vmwareSettings = new SharedDocument(
  'vmware',
  vmwareSettingsSchema,
  noVmware,
  'The list of VMware hosts',
);

/** In the cluster, since each phase of a move may be another host's turn, and all must know which VMs have left. */
export const kvmMoves = new SharedDocument(
  'kvm-moves',
  z.object({ moves: z.array(kvmMoveSchema) }),
  { moves: [] },
  'The list of moves to KVM',
);

/** Empty on a host without a cluster. */
export const readVmwareSettings = async (host: Host): Promise<VmwareSettings> =>
  (await host.config()) === undefined ? noVmware : await vmwareSettings.read(host.engine);

/** Where the cards of VMware's port groups are connected on KVM. */
export const networksOf = async (host: Host): Promise<VmwareSettings['networks']> =>
  (await readVmwareSettings(host)).networks;

/** The host on whose quorum disk the keeper works. If that has left the cluster, the role goes to the first by name. */
export async function keeperHome(host: Host, { home }: VmwareSettings): Promise<string | undefined> {
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  return hosts.includes(home) ? home : hosts[0];
}

export function knownHost({ hosts }: VmwareSettings, name: string): KnownVmwareHost {
  const found = hosts.find((each) => each.name === name);
  if (found !== undefined) return found;
  throw new MinimeError({
    kind: 'not-found',
    message: `There is no VMware host ${name} in this cluster.`,
    remedy: hosts.length === 0 ? 'Add it first.' : `It has ${hosts.map((each) => each.name).join(', ')}.`,
  });
}

export async function changeHost(host: Host, name: string, change: Partial<KnownVmwareHost>): Promise<void> {
  await vmwareSettings.change(host.engine, (settings) => ({
    ...settings,
    hosts: settings.hosts.map((each) => (each.name === name ? { ...each, ...change } : each)),
  }));
}

/** Rejects with `conflict` unless this host looks after the VMware hosts now. */
export async function mustKeepVmware(host: Host): Promise<void> {
  if ((await readVmwareStatus(host)).keeper !== undefined) return;
  const home = await keeperHome(host, await readVmwareSettings(host));
  throw new MinimeError({
    kind: 'conflict',
    message: 'This host does not look after VMware hosts now.',
    remedy: `Do it on the host that has the quorum disk of ${home ?? 'a cluster with VMware hosts'}.`,
  });
}
