import { texts } from '../texts/changes.ts';
import { texts as common } from '../texts/common.ts';
import type { Change } from './change.ts';

const words = texts.changes;

/** A change in words, for one that cannot be reapplied: "move web-1 into tier First". */
export function changeText(change: Change, nameOf: (uuid: string) => string): string {
  switch (change.kind) {
    case 'move':
      return words.move(common.vms(change.vms, nameOf), change.tier);
    case 'unlist':
      return words.unlist(common.vms(change.vms, nameOf));
    case 'add-tier':
      return words.addTier(change.name);
    case 'rename-tier':
      return words.renameTier(change.tier, change.name);
    case 'remove-tier':
      return words.removeTier(change.tier);
    case 'move-tier':
      return words.moveTier(change.tier);
    case 'set-readiness':
      return words.readiness(change.tier);
    case 'set-threshold':
      return change.host === null ? words.threshold : words.thresholdOf(change.host);
    case 'set-over-cpu':
      return words.overCpu;
    case 'set-overcommit':
      return words.overcommit;
    case 'set-restart':
    case 'set-when-hung':
    case 'set-allowed':
    case 'set-preferred':
      return words.rulesOf(common.vms(change.vms, nameOf));
    case 'add-group':
      return words.addGroup(change.group.name);
    case 'set-group':
      return words.setGroup(change.name);
    case 'remove-group':
      return words.removeGroup(change.name);
    case 'set-failover':
      return words.failover;
  }
}
