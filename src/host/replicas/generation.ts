import { MinimeError } from '../../contract/errors.ts';
import { type Copy, type CopyEntry, type Generation } from '../../contract/vm/copies.ts';
import { kvmCopyId, vmxOfCopy } from '../copies/entry.ts';
import { mustBeTheVm, mustBeWorthBackingUp } from '../copies/gate.ts';
import { locateCopies } from '../copies/locate.ts';
import { withOrder } from '../copies/order.ts';
import { pollReplicas } from '../copies/poll.ts';
import { knownCopies } from '../copies/store.ts';
import { clusterHosts, configOf, type Host, nodeNameOf } from '../host.ts';
import { type VmRecord } from '../ports/hypervisor.ts';
import { isSharedPath } from '../util/sharedPaths.ts';
import { localDisksOf } from './localDisks.ts';

/** Begins a new generation of the same copy, so that no earlier replica starts. */
export async function renewGeneration(host: Host, vm: VmRecord, cause: string): Promise<void> {
  const to = { id: kvmCopyId(vm.spec.copyMark), host: await nodeNameOf(host) };
  const { current } = (await mustBeTheVm(host, vm, to, 'replicated')) ?? {};
  if (current?.copy.host !== to.host && (await hasLocalDisks(host, vm)))
    await mustBeOnlyCopy(host, vm, to, current?.copy.host);
  const generation = current?.id ?? '';
  await withOrder(host, { uuid: vm.uuid, name: vm.name, generation }, cause, (order) =>
    order.switchTo({ to, make: async () => undefined }),
  );
}

async function hasLocalDisks(host: Host, { spec }: VmRecord): Promise<boolean> {
  const [mounts, { sharedFolders = [] }] = await Promise.all([host.machine.mounts(), configOf(host)]);
  return localDisksOf(spec, (path) => isSharedPath(path, { mounts, sharedFolders })).disks.length > 0;
}

/** An export has the ID of its original, so only the host tells them apart. `last`: the one that the record names. */
async function mustBeOnlyCopy(host: Host, { uuid, name }: VmRecord, own: Copy, last?: string): Promise<void> {
  const refusal = (message: string, remedy: string): MinimeError =>
    new MinimeError({ kind: 'conflict', message, remedy });
  const { copies } = await locateCopies(host, uuid);
  const rival = copies.find((copy) => copy.host !== own.host && copy.id === own.id);
  if (rival !== undefined)
    throw refusal(
      `${name} is defined on ${rival.host} too.`,
      'Undefine it on the host whose data you do not need.',
    );
  if (last === undefined) return;
  const isMember = (await clusterHosts(host))?.hosts.includes(last) === true;
  if (await (isMember ? mayHaveVm(host, last, uuid) : mayHaveReplica(host, uuid)))
    throw refusal(
      `${name} was last on ${last}, so its disks on ${own.host} may be older than its replica.`,
      `Bring ${last} back, or undefine the VM on ${own.host} and start its replica. To keep these disks instead, remove ${last} from the cluster, delete the replica, and add a new one.`,
    );
}

/** Also if only its libvirt does not answer. */
const mayHaveVm = ({ peers }: Host, other: string, uuid: string): Promise<boolean> =>
  peers.call(other, 'survey', {}, { timeoutMs: 10_000 }).then(
    ({ defined }) => defined?.includes(uuid) !== false,
    () => true,
  );

async function mayHaveReplica(host: Host, uuid: string): Promise<boolean> {
  const { answers, silent } = await pollReplicas(host);
  return (
    silent.size > 0 ||
    [...answers.values()].some(({ held }) =>
      held.some((each) => each.uuid === uuid && each.lossS !== undefined),
    )
  );
}

/** The generation that a pass names. A receiver accepts only the host that it names, so the first pass records one. */
export async function generationToSend(host: Host, vm: VmRecord): Promise<string> {
  const [self, copyId] = [await nodeNameOf(host), kvmCopyId(vm.spec.copyMark)];
  const current = async (): Promise<Generation | undefined> =>
    (await knownCopies(host)).get(vm.uuid)?.current;
  await mustBeWorthBackingUp(host, { ...vm, copyId });
  if ((await current())?.copy.host !== self) await renewGeneration(host, vm, 'replication');
  return (await current())?.id ?? '';
}

/** VMs on ESXi get no entry for their replica: it would make them outdated when their files are moved. */
export const generationIn = (entry: CopyEntry | undefined): string =>
  entry?.current?.id ?? '00000000-0000-0000-0000-000000000000';

/** For a VM that was on ESXi. */
export async function hasLeftVmware(host: Host, uuid: string): Promise<boolean> {
  const current = (await knownCopies(host)).get(uuid)?.current;
  return current !== undefined && vmxOfCopy(current.copy.id) === undefined;
}
