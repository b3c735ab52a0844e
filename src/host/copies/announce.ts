import { type Finding } from '../../contract/finding.ts';
import { type Generation } from '../../contract/vm/copies.ts';
import { lossInWords } from '../../contract/vm/replicas.ts';
import { noteOnce } from '../cluster/history/note.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { type Host } from '../host.ts';
import { fromOldDisks } from './words.ts';

/** Logs a finding about the copies of a VM, and notifies the admins in the background. */
export function announce(host: Host, { id, title, cause, remedy }: Omit<Finding, 'severity'>): void {
  host.log.warn({ id }, title);
  const lines = [cause, remedy].filter((line) => line !== undefined);
  notifyInBackground(host, {
    kind: id === 'copy-outdated-runs' ? 'vm-runs-twice' : 'vm-copies',
    title,
    lines,
  });
}

/**
 * Enters in the history what a switch to a replica or to old disks has lost. Resolves with that sentence if
 * the history did not have it yet. Never rejects.
 */
export async function noteLoss(
  host: Host,
  name: string,
  { id, at, copy, cause, lostS = 0 }: Generation,
): Promise<string | undefined> {
  // `lostS` is the most seconds of writes that the new copy lacks. Only a replica or old disks have it.
  if (lostS === 0) return undefined;
  const text = `${name} continues from its ${cause === fromOldDisks ? 'old disks' : 'replica'} on ${copy.host}, and has lost up to ${lossInWords(lostS)}.`;
  const { news } = await noteOnce(
    host,
    { kind: 'vm-power', severity: 'warning', host: copy.host, text },
    { id, at },
  );
  return news ? text : undefined;
}
