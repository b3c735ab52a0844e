import type { ClusterEvent, EventKind } from '../../../contract/cluster/events.ts';
import { isOutage } from '../../../contract/cluster/events.ts';
import { formatDuration } from '../../components/format.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';

const words = texts.events;

export const eventGroups = ['hosts', 'changes'] as const;
export type EventGroup = (typeof eventGroups)[number];

const groups: Record<EventKind, EventGroup> = {
  'link-lost': 'hosts',
  'host-lost': 'hosts',
  'host-returned': 'hosts',
  fenced: 'hosts',
  'fencing-failed': 'hosts',
  'sync-failed': 'hosts',
  'notification-failed': 'hosts',
  'vms-paused': 'hosts',
  'system-disk': 'hosts',
  'guest-dead': 'hosts',
  'guest-fault': 'hosts',
  'uplink-lost': 'hosts',
  'snapshots-refused': 'hosts',
  'backups-failing': 'hosts',
  'backups-changed': 'changes',
  rejoined: 'hosts',
  alarm: 'hosts',
  'fence-test': 'changes',
  'fence-confirmed': 'changes',
  deployment: 'changes',
  'policy-changed': 'changes',
  'notifications-changed': 'changes',
  'maintenance-begun': 'changes',
  'maintenance-ended': 'changes',
  drill: 'changes',
  'vms-resumed': 'changes',
  'vm-decided': 'changes',
  'vm-power': 'changes',
  'problem-acknowledged': 'changes',
  'virtual-ip': 'changes',
  vmware: 'changes',
  pause: 'changes',
  'site-stop': 'hosts',
  update: 'hosts',
  other: 'hosts',
};

export const groupOf = ({ kind }: ClusterEvent): EventGroup => groups[kind];

/** State of an event in a few words. An outage that is over is no longer an alarm. */
export function eventStatus(event: ClusterEvent): { tone: Tone; word: string } {
  const { severity, at, until } = event;
  const counted = (text: string) => (event.count === undefined ? text : words.times(text, event.count));
  if (!isOutage(event)) return { tone: severity, word: counted(words.severities[severity]) };
  return until === undefined
    ? { tone: severity, word: counted(words.ongoing) }
    : { tone: 'info', word: counted(words.lasted(formatDuration(until - at))) };
}
