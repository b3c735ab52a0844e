import type { Finding } from '../../../contract/finding.ts';
import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import type { MovedVm } from '../../cluster/quorum-disk/movedVms.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import {
  type CopyRecord,
  isOutdatedOnKvm,
  isRedundant,
  wasMadeHereSince,
} from '../../store/register/entry.ts';
import { runsTwice, staleKept, staleNotRemoved } from './findings.ts';

export type MovedDecision =
  /** Another host has it: the stale copy here is removed. */
  | { uuid: string; what: 'undefine' }
  /** There is no copy of it here. */
  | { uuid: string; what: 'cleared' }
  /** It runs here: it has come home. */
  | { uuid: string; what: 'home'; problem?: Finding }
  | { uuid: string; what: 'keep'; problem: Finding };

/**
 * Decides what to do with the copies here of VMs that were started or moved elsewhere.
 *
 * | here | others | |
 * |---|---|---|
 * | runs | | it has come home; if it runs on another host too, an alarm |
 * | is being received | | no decision yet: it may not arrive |
 * | in an unknown state | | kept and reported: it may run |
 * | not defined | | nothing to clear |
 * | restored or chosen here since | | it has come home |
 * | defined, off | one has the same copy | undefined here |
 * | an outdated copy | | it leaves the list, and is kept for the admin to decide |
 * | defined, off | none reports it | kept and reported: two copies are better than none |
 */
export function decideMoved(
  self: string,
  moved: readonly MovedVm[],
  vms: readonly VmRecord[],
  surveys: readonly HostSurvey[],
  record: CopyRecord = new Map(),
): MovedDecision[] {
  const here = new Map(vms.map((vm) => [vm.uuid, vm]));
  const others = surveys.filter(({ host }) => host !== self);
  return moved
    .filter(({ uuid, state }) => state === 'away' && here.get(uuid)?.incoming !== true)
    .map(({ uuid, name, to, at }): MovedDecision => {
      const copy = here.get(uuid);
      if (copy === undefined) return { uuid, what: 'cleared' };
      if (copy.state === 'unknown') {
        const cause = 'The hypervisor does not report whether it is off.';
        return { uuid, what: 'keep', problem: staleNotRemoved(self, name, cause) };
      }
      const runner = others.find(({ running }) => running.some((vm) => vm.uuid === uuid));
      if (!isOff(copy.state)) {
        return runner === undefined
          ? { uuid, what: 'home' }
          : { uuid, what: 'home', problem: runsTwice(name, self, runner.host) };
      }
      if (wasMadeHereSince(record, copy, self, at)) return { uuid, what: 'home' };
      const entry = record.get(uuid);
      const holders = others.filter((other) => other === runner || other.defined?.includes(uuid) === true);
      if (holders.some((holder) => isRedundant(entry, copy, holder))) return { uuid, what: 'undefine' };
      return isOutdatedOnKvm(record, copy)
        ? { uuid, what: 'home' }
        : { uuid, what: 'keep', problem: staleKept(self, name, to) };
    });
}
