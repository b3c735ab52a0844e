import { MinimeError } from '../../../../../contract/errors.ts';
import { isActive } from '../../../../../contract/vm/vm.ts';
import { kvmMoves, readVmwareSettings } from '../../../../cluster/vmware-access/settings.ts';
import { mustAcceptVms } from '../../../../copies/gate.ts';
import { mustBeReplaceable, type Replacing } from '../../../../copies/replaceable.ts';
import { type Host, nodeNameOf } from '../../../../host.ts';
import type { VmContent, VmRecord } from '../../../../ports/hypervisor.ts';
import { isOutdatedOnKvm, type NamedVm } from '../../../../store/register/entry.ts';
import { knownCopies } from '../../../../store/register/entryFiles.ts';
import type { Source } from '../../../targets/repository/images/readChecked.ts';
import { summaryOf } from '../../../targets/repository/survey.ts';
import { withoutDevices } from '../refusal.ts';
import { isOfVmware } from '../vmwareContent.ts';
import type { ReplacementOptions } from './replacement.ts';

type Cause = 'restore' | 'move' | 'failover';

/** What the checks have found out about a replacement that they allow. */
export interface Situation {
  vm: NamedVm;
  /** The VM as this host has it now. Undefined if this host does not have it. */
  present: VmRecord | undefined;
  cause: Cause;
  /** The question for `mustBeReplaceable`, which is asked again before the switch. */
  replacing: Replacing;
  /** True if the VM may still run here, and is shut down once the disks are ready. */
  turnOff: boolean;
  /** True if only some disks are rolled back. */
  partly: boolean;
  /** True if the VM comes from VMware, and this host does not have it yet. */
  isArriving: boolean;
  /** True if the copy on this host is no longer the VM. */
  isOutdated: boolean;
  /** True if the restore starts a VM that does not run now, which a host in maintenance refuses. */
  addsRunningVm: boolean;
  /** What becomes of the VM's other copies, in sentences. */
  otherCopies: string[];
  /** True if another copy of the VM has autostart. */
  hadAutostart: boolean;
}

/** Rejects unless the VM of this restore point may be replaced, or brought back, on this host. */
export async function checkReplacement(
  host: Host,
  source: Source,
  options: ReplacementOptions,
): Promise<Situation> {
  const { point } = source;
  const { vm } = point.manifest;
  const all = await host.hypervisor.vms();
  const present = all.find(({ uuid }) => uuid === vm.uuid);
  if (options.wasAbsent === true && present !== undefined) throw hasReturned(vm.name);
  const turnOff = options.turnOff === true && present !== undefined;
  const cause = await causeOf(host, source, options);
  const isMove = cause !== 'restore';
  const replacing: Replacing = {
    to: 'kvm',
    point: summaryOf(point),
    backedUpOn: isOfVmware(point) ? undefined : point.manifest.host,
    mayRunHere: turnOff,
    isOfVmware: isOfVmware(point),
    isMove,
    since: isMove ? undefined : host.clock.elapsed(),
  };
  // A move is rehearsed while the VM still runs on VMware, and has checked the hosts before it shuts the VM
  // down.
  const others = isMove ? undefined : await mustBeReplaceable(host, vm, replacing);
  // A VM that is down only for a move or a roll-back must come up again, even on a host in maintenance.
  const addsRunningVm =
    options.start === true && !isMove && (present === undefined || !isActive(present.state));
  if (addsRunningVm) await mustAcceptVms(host, vm.name);
  const partly = options.disks !== undefined;
  if (!partly && all.some(({ uuid, name }) => name === vm.name && uuid !== vm.uuid)) throw nameInUse(vm.name);
  if (partly && present === undefined) throw gone(vm.name);
  const isOutdated = present !== undefined && isOutdatedOnKvm(await knownCopies(host), present);
  if (partly && isOutdated) throw onlyOutdated(vm.name);
  return {
    vm,
    present,
    cause,
    replacing,
    turnOff,
    partly,
    isArriving: present === undefined && isOfVmware(point),
    isOutdated,
    addsRunningVm,
    otherCopies: others?.notes ?? [],
    hadAutostart: others?.hadAutostart === true,
  };
}

/** Rejects if this host cannot give the VM the devices of this definition. */
export const mustHaveDevices = (host: Host, { uuid }: NamedVm, content: VmContent): Promise<void> =>
  host.hypervisor.checkDevices(uuid, content, { isRestore: true }).catch(withoutDevices);

/** The last step of a move to KVM is a restore, and so is its rehearsal. */
async function causeOf(
  host: Host,
  { point }: Source,
  { preview = false, ofMove = false }: ReplacementOptions,
): Promise<Cause> {
  if (preview) return ofMove ? 'move' : 'restore';
  if (!isOfVmware(point) || (await readVmwareSettings(host)).hosts.length === 0) return 'restore';
  const { vm, name } = point.manifest;
  const move = (await kvmMoves.read(host.engine)).moves.find(({ uuid }) => uuid === vm.uuid);
  if (move?.phase !== 'starting' || move.point !== name || move.to !== (await nodeNameOf(host)))
    return 'restore';
  return move.failover === true ? 'failover' : 'move';
}

const gone = (name: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `There is no VM ${name} on this host any more, of which single disks could be set back.`,
    remedy: 'Restore the whole VM, or put the disks into a folder with --into alone.',
  });

const nameInUse = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `This host has another VM that is called ${name}.`,
    remedy: 'Nothing was changed. Rename that one, or choose another host.',
  });

export const hasReturned = (name: string): MinimeError =>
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
