/*
 * In a cluster, libvirt's autostart could start a VM that has failed over and runs elsewhere. So Minime
 * switches it off, remembers the VMs that had it, and starts them itself in the rejoin.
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
    (known) => new Map([...known, ...taken.map((vm) => [vm.uuid, vm.name] as const)]),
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
 * Rejects with `conflict` if the VM may be on another host now. Only a host that has rejoined, and has its
 * quorum disk, knows by itself which of its VMs have failed over. Any other host must assume that the VM has
 * left if another host has a copy of it, or does not answer.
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
  const { copies, silent } = await locateCopies(host, uuid, { hurried: knowsItsMoves, everyVmwareHost });
  // A move is `cleared` once the definition that was left here is removed. A VM that is here again came home.
  const movedTo = moved?.find((vm) => vm.uuid === uuid && vm.state !== 'cleared')?.to;
  const seenElsewhere = copies.find(
    (copy) => copy.host !== self && copy.silent !== true && (copy.power === 'on' || !knowsItsMoves),
  );
  // A VMware host that is silent, or has autostart for its copy, may start that copy at any moment. Nothing
  // would then keep libvirt from starting the copy here too.
  const mayStartOnVmware = copies.find(
    (copy) => vmxOfCopy(copy.id) !== undefined && (copy.silent || copy.autostart),
  );
  const silentHost = knowsItsMoves ? undefined : silent[0]?.host;
  const there = movedTo ?? seenElsewhere?.host ?? mayStartOnVmware?.host ?? silentHost;
  if (there === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${name} was not given autostart on ${self}, because it may be on ${there} now.`,
  });
}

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
  // A VM is tied to its host if a failover would not even try to start it.
  if (
    !isAlone(await host.config()) &&
    !isTied(judgePortability(vm, await new PortabilityReader(host).view()))
  ) {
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

/**
 * Stops Minime from starting this VM automatically, like `virsh autostart --disable`. `vm` is its name or
 * UUID. False if Minime did not start it anyway.
 */
export async function forgetAutostart(host: Host, vm: string): Promise<boolean> {
  let found = false;
  await changeRemembered(host, (known) => {
    const kept = [...known].filter(([uuid, name]) => uuid !== vm && name !== vm);
    found = kept.length < known.size;
    return new Map(kept);
  });
  return found;
}

/**
 * Ends the autostart of a VM at an admin's request. Unlike `forgetAutostart`, it also ends an autostart that
 * was left to the hypervisor. False if the VM had neither.
 */
export async function endAutostart(host: Host, nameOrUuid: string): Promise<boolean> {
  const kept = await keptAutostart(host);
  const vm = (kept.length === 0 ? [] : await host.hypervisor.vms()).find(
    ({ uuid, name }) => kept.includes(uuid) && (uuid === nameOrUuid || name === nameOrUuid),
  );
  if (vm !== undefined) {
    await host.hypervisor.setAutostart(vm.uuid, false);
    await leaveAutostartToHypervisor(host, vm.uuid, false);
  }
  return (await forgetAutostart(host, nameOrUuid)) || vm !== undefined;
}
