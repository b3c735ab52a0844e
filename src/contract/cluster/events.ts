import { z } from 'zod';

/**
 * What happened in a cluster, except failovers. Every host keeps a journal of the latest events. A host sends
 * the others the events that it caused; events that all hosts observe are recorded by each of them.
 * `mergeEvents` combines several journals into one list.
 */

const time = z.number().int().nonnegative();

export const eventKinds = [
  'link-lost',
  'host-lost',
  'host-returned',
  'fenced',
  'fencing-failed',
  'fence-test',
  'fence-confirmed',
  'sync-failed',
  'deployment',
  'policy-changed',
  'notifications-changed',
  'notification-failed',
  'backups-changed',
  /** Backups of VMs fail or are missing. */
  'backups-failing',
  'maintenance-begun',
  'maintenance-ended',
  'rejoined',
  'drill',
  'virtual-ip',
  /** VMs were paused by a fault, not by an admin. */
  'vms-paused',
  'vms-resumed',
  /** The system disk of a host is full, nearly full, or read-only. */
  'system-disk',
  /** The hypervisor did not accept the snapshots that a VM had on another host. */
  'snapshots-refused',
  /** An admin decided what happens to a VM that was down. */
  'vm-decided',
  /** An admin acknowledged a problem or withdrew the acknowledgement. */
  'problem-acknowledged',
  /** An admin started VMs, shut them down, or used another power action. */
  'vm-power',
  /** VMs waited for minutes or ran twice, and the admins were notified. */
  'alarm',
  /** A VMware host was added or removed, or one of its VMs was moved to KVM. */
  'vmware',
  /** High availability was paused or resumed. */
  'pause',
  /** The whole site was shut down. */
  'site-stop',
  /** A guest hangs, or is kept as it crashed. */
  'guest-dead',
  /** A guest has reported a panic, or its watchdog has fired. */
  'guest-fault',
  /** A network of running VMs has no carrier on its uplink. */
  'uplink-lost',
  /** The packages of the hosts were updated. */
  'update',
  /** An event kind of a newer version. */
  'other',
] as const;
export type EventKind = (typeof eventKinds)[number];

/** Number of events that a host keeps and reports. */
export const maxEvents = 300;
const longestText = 300;
const maxDetails = 20;

export const clusterEventSchema = z.object({
  /** Identifies the event. */
  id: z.uuid(),
  /** What happened. `other`: a kind of a newer version. */
  kind: z.enum(eventKinds).catch('other'),
  /** When it happened or began. */
  at: time,
  /**
   * Last change, by the clock of the host that recorded it. Of two versions of one event, the later one
   * counts.
   */
  changedAt: time,
  /**
   * End of an ongoing problem, such as a lost link or a failing sync. Absent if it continues, or if the event
   * has no duration.
   */
  until: time.optional(),
  /** How often the problem came and went within minutes. Absent if once. */
  count: z.number().int().positive().optional(),
  /** How serious it is. */
  severity: z.enum(['info', 'warning', 'error']),
  /** The host that recorded it. */
  notedBy: z.string(),
  /** The host it concerns. Absent if it concerns the whole cluster. */
  host: z.string().optional(),
  /** What it concerns, if not a host: "link 1 n1 n2". */
  subject: z.string().max(longestText).optional(),
  /** The admin who did it, as user and machine. */
  by: z.string().max(longestText).optional(),
  /** One sentence. */
  text: z.string().max(longestText),
  /** Further lines of text. */
  details: z.array(z.string().max(longestText)).max(maxDetails).optional(),
});
export type ClusterEvent = z.infer<typeof clusterEventSchema>;

/** Events that have a duration, and so an end. */
const outages: readonly EventKind[] = [
  'link-lost',
  'sync-failed',
  'notification-failed',
  'backups-failing',
  'guest-dead',
  'uplink-lost',
  'vms-paused',
  'system-disk',
];
export const isOutage = ({ kind }: Pick<ClusterEvent, 'kind'>): boolean => outages.includes(kind);

/** If several hosts record the same event, they do so within this many milliseconds. */
const sameWithinMs = 15_000;
/** Events that every host observes. All other kinds are recorded by one host only. */
const seenByAllHosts: readonly EventKind[] = [
  'link-lost',
  'host-lost',
  'host-returned',
  'fenced',
  'fencing-failed',
];

/** True if both entries describe the same event, possibly recorded by two hosts. */
export function isSameEvent(a: ClusterEvent, b: ClusterEvent): boolean {
  if (a.id === b.id) return true;
  return (
    a.kind === b.kind &&
    seenByAllHosts.includes(a.kind) &&
    a.host === b.host &&
    a.subject === b.subject &&
    Math.abs(a.at - b.at) <= sameWithinMs
  );
}

/** Merges several lists into one, newest first, with each event once and in its latest state. */
export function mergeEvents(...lists: readonly (readonly ClusterEvent[])[]): ClusterEvent[] {
  const byId = new Map<string, ClusterEvent>();
  for (const event of lists.flat()) {
    const known = byId.get(event.id);
    if (known === undefined || event.changedAt > known.changedAt) byId.set(event.id, event);
  }
  const merged: ClusterEvent[] = [];
  // Events of the same time are ordered by ID, so that all hosts keep the same one.
  for (const event of [...byId.values()].sort((a, b) => b.at - a.at || (a.id < b.id ? -1 : 1))) {
    if (!merged.some((one) => one.at - event.at <= sameWithinMs && isSameEvent(one, event)))
      merged.push(event);
  }
  return merged;
}

/** The monthly report lists these events, so routine ones do not displace the latest hundred of them. */
export const isReported = ({ kind }: ClusterEvent): boolean => kind === 'drill' || kind === 'update';
const maxReported = 100;

/** The events that a journal keeps. `events` and the result are newest first. */
export function keptEvents(events: readonly ClusterEvent[]): ClusterEvent[] {
  const reported = new Set(events.filter(isReported).slice(0, maxReported));
  const others = new Set(events.filter((event) => !reported.has(event)).slice(0, maxEvents - reported.size));
  return events.filter((event) => reported.has(event) || others.has(event));
}

/** Truncates texts that are too long, so that an event with a long reason is not rejected. */
export function truncated(event: ClusterEvent): ClusterEvent {
  const cut = (text: string): string =>
    text.length <= longestText ? text : `${text.slice(0, longestText - 1)}…`;
  const { subject, by, details } = event;
  return {
    ...event,
    text: cut(event.text),
    ...(subject === undefined ? {} : { subject: cut(subject) }),
    ...(by === undefined ? {} : { by: cut(by) }),
    ...(details === undefined ? {} : { details: details.slice(0, maxDetails).map(cut) }),
  };
}
