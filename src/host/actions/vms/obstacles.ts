import { refusedInPause } from '../../../contract/cluster/pause.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import { actionsFor, type PowerAction } from '../../../contract/vm/vmPower.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { doneWords } from './words.ts';

/** What decides, besides a VM's own state, whether an action on it is possible. */
export interface Circumstances {
  self: string;
  /** VMs that are being migrated away now. */
  leaving: ReadonlySet<string>;
  /** Present only for a start. */
  start?: StartCircumstances;
}

export interface StartCircumstances {
  /** The other hosts on which VMs run or belong, by UUID of the VM. */
  elsewhere: ReadonlyMap<string, string>;
  /** Members that were asked to start VMs and do not answer, by UUID of the VM. */
  inDoubt: ReadonlyMap<string, string>;
  /** True if this host has decided which of its VMs to start after its boot. */
  rejoined: boolean;
  /** False if this host has not rejoined, and cannot do so for lack of quorum. */
  canRejoin: boolean;
  /** True while high availability is paused. */
  isPaused: boolean;
  maintenance: boolean;
}

/** Why this action, or any action, on the VM is impossible now. Undefined if it is possible. Pure. */
export function obstacleTo(
  action: PowerAction,
  vm: VmRecord,
  { self, leaving, start }: Circumstances,
): ErrorInfo | undefined {
  if (vm.incoming === true || leaving.has(vm.uuid)) return beingMigrated(vm, self);
  if (!actionsFor(vm).includes(action)) return unfitState(action, vm, self);
  if (!vm.persistent && (action === 'shut-down' || action === 'force-off')) {
    return {
      kind: 'conflict',
      message: `${vm.name} would be lost: it has no saved definition.`,
      cause: 'The hypervisor forgets a transient VM as soon as it stops.',
      remedy: `Save its definition on ${self} first: virsh dumpxml, then virsh define.`,
    };
  }
  return start === undefined
    ? undefined
    : (notOurs(vm, doneWords.start, self, start) ?? noStart(vm, self, start));
}

export const notHere = (uuid: string, self: string): ErrorInfo => ({
  kind: 'not-found',
  message: `${self} has no VM ${uuid}.`,
  remedy: 'It was removed or migrated since you looked.',
});

export const beingMigrated = ({ name, incoming }: VmRecord, self: string): ErrorInfo => ({
  kind: 'busy',
  message: `${name} is being migrated ${incoming === true ? 'to' : 'from'} ${self}.`,
  remedy: 'Wait for the migration to finish, or cancel it.',
});

function unfitState(action: PowerAction, { name, state, pause }: VmRecord, self: string): ErrorInfo {
  const message = `${name} was not ${doneWords[action]} on ${self}.`;
  if (pause?.reason === 'busy') {
    const cause = 'It is being started, saved or migrated at this moment.';
    return { kind: 'busy', message, cause, remedy: 'Wait until that is done, then try again.' };
  }
  if (state === 'unknown') {
    const remedy = `Check libvirt on ${self}.`;
    return { kind: 'conflict', message, cause: 'The hypervisor does not report its state.', remedy };
  }
  const cause = `Its state has changed since you looked: it is ${state.replace('-', ' ')} now.`;
  return { kind: 'conflict', message, cause };
}

/**
 * Why nothing may write to the disks of a VM that is off here: another host may be running it. `done` completes
 * "web was not …".
 */
export function notOurs(
  { uuid, name }: VmRecord,
  done: string,
  self: string,
  { elsewhere, inDoubt, rejoined, canRejoin, isPaused }: StartCircumstances,
): ErrorInfo | undefined {
  const there = elsewhere.get(uuid);
  if (there !== undefined) {
    return {
      kind: 'conflict',
      message: `${name} was not ${done} on ${self}, because it is on ${there} now.`,
      remedy: `Work with it on ${there}.`,
    };
  }
  const silent = inDoubt.get(uuid);
  if (silent !== undefined) {
    return {
      kind: 'conflict',
      message: `${name} was not ${done} on ${self}, because it may be running on ${silent}.`,
      cause: `${silent} was asked to start it, and does not answer.`,
      remedy: `Check the host program and the network of ${silent}. If it cannot be repaired now, fence it: vmcl fence ${silent}.`,
    };
  }
  if (rejoined) return undefined;
  const message = `${self} has booted and does not know yet which of its VMs run elsewhere.`;
  if (isPaused) return { ...refusedInPause, kind: 'busy', message, cause: 'High availability is paused.' };
  if (!canRejoin)
    return {
      kind: 'busy',
      message,
      cause: 'It has no quorum.',
      remedy:
        'Bring the other hosts back. If they cannot come back, the Overview and "vmcl status" say what to do.',
    };
  return {
    kind: 'busy',
    message,
    remedy: `Wait until it has started its own VMs. If this lasts, check the quorum disk of ${self}.`,
  };
}

const noStart = (
  { name }: VmRecord,
  self: string,
  { maintenance }: StartCircumstances,
): ErrorInfo | undefined =>
  maintenance
    ? {
        kind: 'conflict',
        message: `${name} was not started, because ${self} is in maintenance.`,
        remedy: `End the maintenance of ${self} first.`,
      }
    : undefined;
