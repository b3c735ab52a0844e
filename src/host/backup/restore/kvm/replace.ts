import { dirname } from 'node:path';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { withCopyMark } from '../../../adapters/linux/libvirt/definitions/copyMark.ts';
import { disksIn, pathOf } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { heldAutostartOf } from '../../../cluster/vmware-access/autostart.ts';
import { kvmMoves, readVmwareSettings } from '../../../cluster/vmware-access/settings.ts';
import { autostartOnKvm, handOnAutostart, mustAcceptVms } from '../../../copies/gate.ts';
import { keptAutostartNotes } from '../../../copies/notes.ts';
import { type HeldOrder, withOrder } from '../../../copies/order.ts';
import { mustBeReplaceable } from '../../../copies/replaceable.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../../host.ts';
import type { VmContent, VmRecord } from '../../../ports/hypervisor.ts';
import { isOutdatedOnKvm, kvmCopyId } from '../../../store/register/entry.ts';
import { knownCopies } from '../../../store/register/entryFiles.ts';
import type { Source } from '../../targets/repository/images/readChecked.ts';
import { summaryOf } from '../../targets/repository/survey.ts';
import { type DiskFile, mustHaveRoom } from '../diskFiles.ts';
import { keepFormer } from './keepFormer.ts';
import { missingOf, restoredDefinition } from './planVm.ts';
import { missingAtStart, mustBeAccepted, withoutDevices } from './refusal.ts';
import {
  describe,
  folderOf,
  forVm,
  freePath,
  type Plan,
  type Restored,
  type RestoreOptions,
  wantedDisks,
} from './restorePlan.ts';
import { whyUnsecured } from './unsecured.ts';
import { unshared } from './unshared.ts';
import { type Define, useRestored } from './useRestored.ts';
import { contentHere, isOfVmware } from './vmwareContent.ts';
import { mustStartAgain, notStarted, startIfAccepted, startUnlessOn, whileOff } from './whileOff.ts';

export interface Replacement extends Restored {
  /** Disk files that the VM used until now. They are left unchanged. */
  replaced: string[];
}

export interface ReplacementOptions extends RestoreOptions {
  /**
   * If the VM runs on this host, shut it down once the disks are ready, and start it with them. Without this
   * option the VM must be off.
   */
  turnOff?: boolean;
  /** Start it afterwards, also if it was off. */
  start?: boolean;
  /** Have it start with its host. */
  autostart?: boolean | undefined;
  /** True if this host did not have the VM when the restore was ordered. One that has come since is not rolled back. */
  wasAbsent?: boolean | undefined;
  /** See `seenGeneration`. */
  generation?: string | undefined;
  preview?: boolean | undefined;
  /** True if the preview is the rehearsal of a move. */
  ofMove?: boolean | undefined;
}

/**
 * Rolls a VM back to a point, or brings it back on this host if it was deleted. The disks are restored to new
 * files, and only when all are complete is the VM defined with them, in one step. So if cut short, the VM has
 * either all its present disks or all the restored ones. With `options.disks` only these disks are rolled
 * back, and the rest of the VM stays as it is. `into`: default is the present folder of each disk.
 */
export async function planReplacement(
  host: Host,
  source: Source,
  into: string | undefined,
  options: ReplacementOptions,
): Promise<Plan<Replacement>> {
  const { vm } = source.point.manifest;
  const all = await host.hypervisor.vms();
  const present = all.find(({ uuid }) => uuid === vm.uuid);
  if (options.wasAbsent === true && present !== undefined) throw hasReturned(vm.name);
  const turnOff = options.turnOff === true && present !== undefined;
  const cause = await causeOf(host, source, options);
  const replacing = {
    to: 'kvm',
    point: summaryOf(source.point),
    backedUpOn: isOfVmware(source.point) ? undefined : source.point.manifest.host,
    mayRunHere: turnOff,
    isOfVmware: isOfVmware(source.point),
    isMove: cause !== 'restore',
  } as const;
  // A move is rehearsed while the VM still runs on VMware, and has checked the hosts before it shuts the VM down.
  const { notes: others = [], hadAutostart = false } = replacing.isMove
    ? {}
    : await mustBeReplaceable(host, vm, replacing);
  // A VM that is down only for a move or a roll-back must come up again, even on a host in maintenance.
  const addsRunningVm =
    options.start === true && !replacing.isMove && (present === undefined || !isActive(present.state));
  if (addsRunningVm) await mustAcceptVms(host, vm.name);
  const partly = options.disks !== undefined;
  const isArriving = present === undefined && isOfVmware(source.point);
  if (!partly && all.some(({ uuid, name }) => name === vm.name && uuid !== vm.uuid)) throw nameInUse(vm.name);
  if (partly && present === undefined) throw gone(vm.name);
  const isOutdated = present !== undefined && isOutdatedOnKvm(await knownCopies(host), present);
  if (partly && isOutdated) throw onlyOutdated(vm.name);
  if (isOutdated)
    others.push(
      'It replaces the outdated copy on this host. Any disk that the restore point lacks is taken from that copy.',
    );
  if (present === undefined) others.push(...(await keptAutostartNotes(host, vm, isArriving)));
  const wanted: DiskFile[] = [];
  for (const disk of wantedDisks(source, options)) {
    const folder = into ?? (await folderOf(source, present, disk.target));
    const { format } = options;
    wanted.push({ disk, format, path: await freePath(source, folder, `${vm.name}-${disk.target}`, format) });
  }
  if (replacing.isMove && options.preview === true)
    await mustHaveRoom(
      source,
      wanted.map((file) => ({ ...file, path: source.images.at(file.path) })),
    );
  const presentContent = async (): Promise<VmContent | undefined> =>
    present && (await host.hypervisor.content(vm.uuid));
  const presentXml = (await presentContent())?.xml;
  const here = await contentHere(host, source, {
    ...options,
    presentXml,
    keepsTuning: present !== undefined,
  });
  const stored = here.content;
  const { files, notes } = await forVm(
    host,
    source,
    wanted,
    // With single disks, the VM keeps the definition that it has.
    { here: partly ? { ...here, notes: [] } : here, presentXml },
    options,
  );
  const oldNvram = present?.spec.nvramPath;
  const nvramFolder = oldNvram === undefined ? libvirtPaths.nvram : dirname(oldNvram);
  const nvramPath =
    (partly ? oldNvram : undefined) ?? (await freePath(source, nvramFolder, `${vm.name}_VARS`, 'fd'));
  // What is not rolled back may change during hours of copying: its other disks may get new files.
  const restored = async (): Promise<VmContent & { notes: string[] }> => {
    const now = await presentContent();
    const content = (partly ? now : undefined) ?? stored;
    return {
      ...content,
      ...(await restoredDefinition(source, { xml: content.xml, presentXml: now?.xml }, { files, nvramPath })),
    };
  };
  const planned = await restored();
  await mustBeAccepted(host, source.images, { name: vm.name, xml: planned.xml }, options);
  const mustHaveDevices = (): Promise<void> =>
    host.hypervisor.checkDevices(vm.uuid, planned, { isRestore: true }).catch(withoutDevices);
  if (options.preview === true) await mustHaveDevices();
  const made = files.map(({ path }) => path);
  if (present === undefined && !isArriving) others.push(...(await missingAtStart(source, planned.xml, made)));
  const former =
    partly || present === undefined
      ? undefined
      : await freePath(source, dirname(files[0]?.path ?? ''), `${vm.name}-before`, 'vm');
  const kept =
    former === undefined
      ? []
      : [
          `Its present definition, with any UEFI variables, TPM state and list of snapshots, is kept in ${former}.`,
        ];
  const result: Replacement = {
    disks: files.map(describe),
    vm,
    replaced: await unshared(
      host,
      vm.uuid,
      await replacedFiles(source, present, { xml: planned.xml, files }),
    ),
    notes: [...others, ...planned.notes, ...notes, ...kept, ...(isArriving ? [sameAddresses] : [])],
  };
  const held =
    isOfVmware(source.point) && cause === 'restore' ? await heldAutostartOf(host, vm.uuid) : undefined;
  const hasAutostart =
    options.autostart === true ||
    (present === undefined || isOutdated ? held !== undefined || hadAutostart : present.autostart);
  const replace = async (order: HeldOrder): Promise<void> => {
    // Before hours of copying.
    await mustHaveDevices();
    const mustStart = async ({ xml }: VmContent): Promise<void> =>
      turnOff ? await mustStartAgain(host, source.images, { ...vm, xml, made }) : undefined;
    await mustStart(planned);

    const make = async (define: Define): Promise<void> => {
      // A silent VMware host takes long to ask, and a running VM is down now: its hosts were asked before its shutdown.
      await mustBeReplaceable(host, vm, {
        ...replacing,
        mayRunHere: false,
        isMove: replacing.isMove || turnOff,
      });
      if (present === undefined && (await hasVm(host, vm.uuid))) throw hasReturned(vm.name);
      if (former !== undefined)
        await keepFormer(source.images, former, await host.hypervisor.content(vm.uuid));
      const { notes: _, xml, ...content } = await restored();
      await define({ ...content, xml: withCopyMark(xml, order.mark) });
      // Once the switch is recorded, a failover can no longer use the definition that the quorum disk has.
      if (present !== undefined) await whyUnsecured(host, vm.uuid, whileDownMs);
    };
    const to = { id: kvmCopyId(order.mark), host: await nodeNameOf(host) };
    let toStart = options.start === true;
    // The agent fulfils a recorded wish to start, so a host in maintenance must not record one.
    const isAccepted = async (): Promise<boolean> =>
      !addsRunningVm ||
      (await mustAcceptVms(host, vm.name).then(
        () => true,
        () => false,
      ));
    const switchOver = async (define: Define): Promise<void> =>
      await order.switchTo({
        to,
        point: source.point.manifest.name,
        overwrites: present && kvmCopyId(present.spec.copyMark),
        toStart: toStart && (await isAccepted()),
        make: () => make(define),
      });
    const user = { ...vm, cluster: await clusterHosts(host) };
    const disks = {
      files,
      vm: user,
      xml: planned.xml,
      onProgress: options.onProgress,
      isRepeated: replacing.isMove,
    };
    await useRestored(host, source, disks, async (define) => {
      if (!turnOff) return await switchOver(define);
      // Checked again, since restoring the disks took a while.
      await mustBeReplaceable(host, vm, replacing);
      await mustStart(await restored());
      if (await whileOff(host, vm, order, () => switchOver(define))) toStart = true;
    });
    // From here on the restored disks are those of the VM, so they stay even if it does not start.
    const failure = toStart
      ? await (addsRunningVm ? startIfAccepted : startUnlessOn)(host, vm).then(
          () => undefined,
          (error: unknown) => notStarted(vm.name, result.replaced, error).info,
        )
      : undefined;
    const withoutAutostart = hasAutostart
      ? await (present?.autostart === true ? autostartOnKvm : handOnAutostart)(host, vm).then(
          () => [],
          (error: unknown) => [`Switch its autostart on again. ${toErrorInfo(error).message}`],
        )
      : [];
    if (failure !== undefined)
      throw new MinimeError({ ...failure, remedy: [failure.remedy, ...withoutAutostart].join(' ') });
    result.notes.push(...withoutAutostart);
    const why = await whyUnsecured(host, vm.uuid, securedMs);
    if (why !== undefined)
      result.notes.push(`It is not protected yet: if ${to.host} fails now, it stays down. ${why}`);
  };
  return {
    result,
    carryOut: () => withOrder(host, { ...vm, generation: options.generation }, cause, replace),
  };
}

const hasVm = async ({ hypervisor }: Host, uuid: string): Promise<boolean> =>
  (await hypervisor.vms()).some((vm) => vm.uuid === uuid);

/** The last step of a move to KVM is a restore, and so is its rehearsal. */
async function causeOf(
  host: Host,
  { point }: Source,
  { preview = false, ofMove = false }: ReplacementOptions,
): Promise<'restore' | 'move' | 'failover'> {
  if (preview) return ofMove ? 'move' : 'restore';
  if (!isOfVmware(point) || (await readVmwareSettings(host)).hosts.length === 0) return 'restore';
  const { vm, name } = point.manifest;
  const move = (await kvmMoves.read(host.engine)).moves.find(({ uuid }) => uuid === vm.uuid);
  if (move?.phase !== 'starting' || move.point !== name || move.to !== (await nodeNameOf(host)))
    return 'restore';
  return move.failover === true ? 'failover' : 'move';
}

const whileDownMs = 10_000;
const securedMs = 30_000;

/** Files of the disks that the VM has now and will no longer have. A lost one is not left behind. */
async function replacedFiles(
  { images }: Source,
  present: VmRecord | undefined,
  { xml, files }: { xml: string; files: readonly DiskFile[] },
): Promise<string[]> {
  const isRestored = (target: string): boolean => files.some(({ disk }) => disk.target === target);
  const staying = disksIn(xml).flatMap(({ target }) => (isRestored(target) ? [] : target));
  const replaced = (present?.spec.disks ?? []).filter(
    ({ device, target }) => ['disk', 'lun'].includes(device) && !staying.includes(target),
  );
  const paths = replaced.flatMap(({ source }) => pathOf(source) ?? []);
  const missing = await missingOf(images, paths);
  return paths.filter((path) => !missing.has(path));
}

const gone = (name: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `There is no VM ${name} on this host any more, of which single disks could be set back.`,
    remedy: 'Restore the whole VM, or put the disks into a folder with --into alone.',
  });

const sameAddresses = 'It keeps the MAC addresses that it has on VMware, so only one of the two may run.';

const nameInUse = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `This host has another VM that is called ${name}.`,
    remedy: 'Nothing was changed. Rename that one, or choose another host.',
  });

const hasReturned = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} was not restored, because it has come to this host since that was ordered.`,
    remedy: 'Nothing was changed. If its present data is to be replaced, roll it back.',
  });

const onlyOutdated = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `Single disks of ${name} are not set back on this host: its copy here is outdated, and so would its other disks be.`,
    remedy: 'Do it on the host that has the VM, or restore the whole VM.',
  });
