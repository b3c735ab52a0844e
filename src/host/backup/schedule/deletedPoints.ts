import { shownPlace } from '../../../contract/backups/machinePlace.ts';
import { firstOf } from '../../../util/words.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { configIfGood, type Host } from '../../host.ts';

/** The history keeps this many lines of an event. */
const mostLines = 20;

/** Notes in the history that an admin has deleted restore points of one VM. Never rejects. */
export async function noteDeletedPoints(
  host: Host,
  place: string,
  deleted: readonly { vm: string; point: string }[],
  by: string | undefined,
): Promise<void> {
  const [first] = deleted;
  // A repository can be used on a machine that is not set up, and has no history.
  if (first === undefined || (await configIfGood(host).catch(() => undefined)) === undefined) return;
  const where = `deleted from ${shownPlace(place)}`;
  const event = { kind: 'backups-changed', severity: 'info', by } as const;
  if (deleted.length === 1) {
    await noteEvent(host, {
      ...event,
      text: `The restore point ${first.point} of ${first.vm} was ${where}.`,
    });
    return;
  }
  const names = deleted.map(({ point }) => point);
  await noteEvent(host, {
    ...event,
    text: `${deleted.length} restore points of ${first.vm} were ${where}.`,
    details: [...names.slice(0, mostLines - 1), firstOf(names.slice(mostLines - 1), 5)].filter(Boolean),
  });
}
