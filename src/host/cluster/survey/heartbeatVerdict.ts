import { type Heard, placeText } from '../../../contract/cluster/heartbeats.ts';

/**
 * What the heartbeats of a host say, apart from the cluster engine.
 *
 * | kind | |
 * |---|---|
 * | `runs-vms` | it beats, and runs VMs |
 * | `runs-none` | it beats, and runs none |
 * | `unarmed` | it has stopped. By its last beat, VMs ran while SBD did not, so a poison pill proves nothing |
 * | `stopped` | it has stopped, and could be fenced or ran nothing |
 * | `unreadable` | the storage does not answer, so it may be any of these |
 * | `none` | it has never had a heartbeat on the storage, or nobody listens |
 */
export type HeartbeatVerdict =
  { kind: 'runs-vms' | 'runs-none' | 'unarmed' | 'stopped' | 'unreadable'; by: Heard } | { kind: 'none' };

/**
 * Judges what any number of listeners have heard of one host. A silent cable proves nothing, because its
 * heartbeat ends with the agent.
 */
export function heartbeatVerdictOf(heard: readonly Heard[]): HeartbeatVerdict {
  const beating = heard.filter(({ state }) => state === 'beating');
  const busy = beating.find(({ last }) => (last?.vms ?? 0) > 0);
  if (busy !== undefined) return { kind: 'runs-vms', by: busy };
  if (beating[0] !== undefined) return { kind: 'runs-none', by: beating[0] };
  const stored = heard.filter(({ via }) => via === 'storage');
  const [newest] = stored
    .filter(({ state }) => state === 'stopped')
    .sort((a, b) => (b.last?.at ?? 0) - (a.last?.at ?? 0));
  if (newest?.last !== undefined) {
    const { canBeFenced, vms } = newest.last;
    return { kind: canBeFenced === false && vms > 0 ? 'unarmed' : 'stopped', by: newest };
  }
  const unread = stored.filter(({ state }) => state === 'unreadable');
  const isMissing = ({ place }: Heard): boolean =>
    stored.some((one) => one.place === place && one.state === 'missing');
  const unknown = unread.find((one) => !isMissing(one));
  return unknown === undefined ? { kind: 'none' } : { kind: 'unreadable', by: unknown };
}

/** Returns the verdict as a sentence for the record of a failover. */
export function heartbeatVerdictText(verdict: HeartbeatVerdict): string {
  switch (verdict.kind) {
    case 'runs-vms':
      return `Its heartbeat ${placeText(verdict.by)} went on.`;
    case 'runs-none':
      return `By its heartbeat ${placeText(verdict.by)}, it ran no VM.`;
    case 'unarmed':
      return `Its heartbeat ${placeText(verdict.by)} had stopped, while SBD did not run there.`;
    case 'stopped':
      return `Its heartbeat ${placeText(verdict.by)} had stopped.`;
    case 'unreadable':
      return `Its heartbeat ${placeText(verdict.by)} could not be read.`;
    case 'none':
      return 'It had no heartbeat on the storage.';
  }
}
