/*
 * In a cluster, libvirt's autostart could start a VM that has failed over and runs elsewhere. So Minime
 * switches it off, remembers the VMs that had it, and starts them itself in the rejoin.
 *
 * - A sync takes autostart over with `replaceAutostart`.
 * - A host that leaves its cluster returns it to libvirt with `giveBackAutostart`.
 * - An admin can exempt a VM that cannot fail over with `leaveAutostartToHypervisor`.
 * - `forgetAutostart` and `endAutostart` stop a VM from starting with its host.
 */

import { join } from 'node:path';
import pMap from 'p-map';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { isTied } from '../../../contract/host-api/protection.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { movedOrNone } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { autostartOnKvm } from '../../copies/gate.ts';
import { locateCopies } from '../../copies/locate.ts';
import { changeRemembered, rememberedAutostart } from '../../copies/rememberedAutostart.ts';
import type { Host } from '../../host.ts';
import { nodeNameOf } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { vmxOfCopy } from '../../store/register/entry.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, rm } from '../../util/files.ts';
import { namesIn } from '../../util/filesIfThere.ts';
import { judgePortability } from '../portability/findings.ts';
import { PortabilityReader } from '../portability/reader.ts';

/**
 * Replaces the hypervisor's autostart. Remembers the VMs before switching it off, so that the setting cannot
 * get lost.
 */
export async function replaceAutostart(host: Host, vms: readonly VmRecord[]): Promise<void> {
  const taken = vms.filter(({ autostart, persistent }) => autostart && persistent);
  if (taken.length === 0) return;
  await changeRemembered(
    host,
    (remembered) => new Map([...remembered, ...taken.map((vm) => [vm.uuid, vm.name] as const)]),
  );
  for (const { uuid } of taken) await host.hypervisor.setAutostart(uuid, false);
}

/**
 * Switches the hypervisor's autostart on again when the host leaves the cluster, but only for a copy that is
 * the VM. Forgets VMs that are no longer here. `given` has the names of the VMs that got their autostart
 * back, and `withheld` says in sentences why the others did not.
 */
export async function giveBackAutostart(host: Host): Promise<{ given: string[]; withheld: string[] }> {
  return await host.exclusively('sync', async () => {
    const remembered = await rememberedAutostart(host);
    const result = { given: [] as string[], withheld: [] as string[] };
    const giveBack = async (vm: VmRecord): Promise<void> => {
      try {
        if (!isActive(vm.state)) await mustNotHaveLeft(host, vm);
        await autostartOnKvm(host, vm);
        result.given.push(vm.name);
      } catch (error) {
        const { kind, message } = toErrorInfo(error);
        // These two kinds mean that this copy is not the VM, or that this is not known. Others are failures.
        if (kind !== 'conflict' && kind !== 'busy') throw error;
        result.withheld.push(`${message} If this is the only copy in use, run: virsh autostart ${vm.uuid}`);
      }
    };
    await pMap(
      (await host.hypervisor.vms()).filter(({ uuid }) => remembered.has(uuid)),
      giveBack,
      { concurrency: 8 },
    );
    await changeRemembered(host, () => new Map());
    return result;
  });
}

/**
 * Rejects with `conflict` if the VM may be on another host now.
 *
 * A host that has rejoined and can read its quorum disk knows which of its VMs have moved or failed over. So
 * it ignores other Linux hosts that have a stopped copy, or that do not answer. A host without that knowledge
 * must assume in both cases that the VM has left.
 */
async function mustNotHaveLeft(host: Host, { uuid, name, spec }: VmRecord): Promise<void> {
  const self = await nodeNameOf(host);
  const disk = await diskOf(host, self);
  // A disk that cannot be read counts as missing, which only makes the check stricter.
  const moved = disk && (await movedOrNone(disk).catch(() => undefined));
  const knowsItsMoves = moved !== undefined && (await hasFlag(host, 'rejoined'));

  // A copy with a mark was made by an order, and may have come from VMware. We then ask the VMware hosts
  // directly, because their keeper may have stopped with this host's program.
  const everyVmwareHost = spec.copyMark !== undefined;
  // A `hurried` search asks only the present members, and waits less for them.
  const { copies, silent } = await locateCopies(host, uuid, { hurried: knowsItsMoves, everyVmwareHost });

  // Four signs can point to another host. The first is a recorded move. A move that is `cleared` is no sign:
  // the VM's old definition here was removed, so the VM that is here now has come home.
  const movedTo = moved?.find((vm) => vm.uuid === uuid && vm.state !== 'cleared')?.to;
  // The second is a copy that another host reports.
  const seenElsewhere = copies
    .filter((copy) => copy.host !== self && copy.silent !== true)
    .find((copy) => copy.power === 'on' || !knowsItsMoves);
  // The third is a copy on a VMware host that is silent, or has autostart for it. That copy may start at any
  // moment, and nothing would then keep libvirt from starting the copy here too.
  const mayStartOnVmware = copies.find(
    (copy) => vmxOfCopy(copy.id) !== undefined && (copy.silent || copy.autostart),
  );
  // The fourth is a host that does not answer.
  const silentHost = knowsItsMoves ? undefined : silent[0]?.host;

  const otherHost = movedTo ?? seenElsewhere?.host ?? mayStartOnVmware?.host ?? silentHost;
  if (otherHost === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${name} was not given autostart on ${self}, because it may be on ${otherHost} now.`,
  });
}

/** This folder has an empty file, named by UUID, for each VM whose autostart is left to the hypervisor. */
const keptFolder = (host: Host): string => join(host.paths.state, 'autostart-kept');

/** UUIDs of the VMs whose autostart stays with the hypervisor for as long as they cannot fail over. */
export const keptAutostart = (host: Host): Promise<string[]> => namesIn(keptFolder(host));

/**
 * Leaves the autostart of a VM to the hypervisor, or undoes that if `isLeft` is false. This is meant for a VM
 * that the cluster itself needs in order to start, such as its router or its storage server. In a cluster, it
 * rejects with `conflict` if the VM can fail over.
 */
export async function leaveAutostartToHypervisor(
  host: Host,
  nameOrUuid: string,
  isLeft: boolean,
): Promise<void> {
  const vm = (await host.hypervisor.vms()).find(
    ({ uuid, name }) => uuid === nameOrUuid || name === nameOrUuid,
  );
  if (vm === undefined)
    throw new MinimeError({ kind: 'not-found', message: `There is no VM ${nameOrUuid} on this host.` });
  const path = join(keptFolder(host), vm.uuid);
  if (!isLeft) return await rm(path, { force: true });
  if (await canFailOver(host, vm)) {
    throw new MinimeError({
      kind: 'conflict',
      message: `The autostart of ${vm.name} stays with Minime, because it can fail over.`,
      cause: 'libvirt would start it here while it runs on another host.',
    });
  }
  await host.exclusively('sync', async () => {
    await autostartOnKvm(host, vm);
    await mkdir(keptFolder(host), { recursive: true, mode: 0o755 });
    await writeAtomically(path, '');
  });
}

/** False on a single host, and for a VM that is tied to its host: a failover would not try to start it. */
async function canFailOver(host: Host, vm: VmRecord): Promise<boolean> {
  if (isAlone(await host.config())) return false;
  return !isTied(judgePortability(vm, await new PortabilityReader(host).view()));
}

/**
 * Stops Minime from starting this VM automatically, like `virsh autostart --disable`. `vm` is its name or
 * UUID. False if Minime did not start it anyway.
 */
export async function forgetAutostart(host: Host, vm: string): Promise<boolean> {
  let found = false;
  await changeRemembered(host, (remembered) => {
    const others = [...remembered].filter(([uuid, name]) => uuid !== vm && name !== vm);
    found = others.length < remembered.size;
    return new Map(others);
  });
  return found;
}

/**
 * Ends the autostart of a VM at an admin's request. Unlike `forgetAutostart`, it also ends an autostart that
 * was left to the hypervisor. False if the VM had neither.
 */
export async function endAutostart(host: Host, nameOrUuid: string): Promise<boolean> {
  const leftToHypervisor = await keptAutostart(host);
  // The hypervisor is asked only if it has the autostart of some VM.
  const vms = leftToHypervisor.length === 0 ? [] : await host.hypervisor.vms();
  const vm = vms.find(
    ({ uuid, name }) => leftToHypervisor.includes(uuid) && (uuid === nameOrUuid || name === nameOrUuid),
  );
  if (vm !== undefined) {
    await host.hypervisor.setAutostart(vm.uuid, false);
    // With `false`, this call takes back the admin's earlier choice.
    await leaveAutostartToHypervisor(host, vm.uuid, false);
  }
  const wasRemembered = await forgetAutostart(host, nameOrUuid);
  return wasRemembered || vm !== undefined;
}
