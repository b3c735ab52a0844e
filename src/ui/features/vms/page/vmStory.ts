import type { ClusterEvent } from '../../../../contract/cluster/events.ts';
import type { FailoverRecord, FailoverVm } from '../../../../contract/cluster/failover.ts';
import { isNamed } from '../../../../health/problems/titles.ts';

/** Something that happened to one VM, from an event or from the record of a failover. */
export type StoryEntry =
  | { kind: 'event'; at: number; event: ClusterEvent }
  | { kind: 'failover'; at: number; record: FailoverRecord; vm: FailoverVm };

/** Events that name the VM and failovers that it was part of, newest first. */
export function vmStory(
  { uuid, name }: { uuid: string; name: string },
  events: readonly ClusterEvent[],
  records: readonly FailoverRecord[],
): StoryEntry[] {
  const told = events
    .filter(({ text, details = [], subject = '' }) =>
      [text, subject, ...details].some((line) => line.includes(uuid) || isNamed(line, name)),
    )
    .map((event): StoryEntry => ({ kind: 'event', at: event.at, event }));
  const moved = records.flatMap((record): StoryEntry[] => {
    const vm = record.vms.find((one) => one.uuid === uuid);
    if (vm === undefined || vm.outcome === 'not-wanted') return [];
    return [{ kind: 'failover', at: record.times.begun, record, vm }];
  });
  return [...told, ...moved].sort((a, b) => b.at - a.at);
}
