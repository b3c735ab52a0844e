import { z } from 'zod';
import {
  type Acknowledgement,
  acknowledgementSchema,
  maxAccepted,
  type NewAcknowledgement,
} from '../../../contract/cluster/acknowledgement.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { hourMs } from '../../../util/units.ts';
import type { Host } from '../../host.ts';
import { findingOf } from '../../util/findingOf.ts';
import { parseJson } from '../../util/json.ts';
import { Revisions } from '../../util/revisions.ts';
import { newerText, nextText } from '../../util/storedFile.ts';
import { noteEvent } from '../history/note.ts';

const revisions = new Revisions('acknowledged');
const keptSchema = z.array(acknowledgementSchema);

const what = 'The list of acknowledged problems';

/** The cluster engine stores them, and has limited room. The oldest are dropped. */
const mostKept = 100;
/** "Until it changes" expires too: after this time, a problem deserves another look. */
const longestMs = 30 * 24 * hourMs;
/** As a date, so that earlier releases keep an accepted risk too. */
const never = Date.UTC(9999, 0);
/** Several admins may acknowledge problems at the same time. */
const tries = 5;

/** Acknowledgements that have not expired. Rejects with `unreachable` while the cluster engine is down. */
export async function readAcknowledged(host: Host): Promise<Acknowledgement[]> {
  return unexpired((await revisions.read(host.engine)).text, host.clock.now());
}

/** A list of a newer release counts as empty, so all its problems are shown again. */
export async function acknowledgedProblems(host: Host): Promise<Finding[]> {
  const newer = newerText((await revisions.read(host.engine)).text, keptSchema, what);
  return newer === undefined ? [] : [findingOf(newer, { id: 'acknowledged-newer', severity: 'warning' })];
}

/** Pure. */
function unexpired(text: string | undefined, now: number): Acknowledgement[] {
  // A document that cannot be read hides no problem.
  const kept = keptSchema.safeParse(parseJson(text ?? '[]')).data ?? [];
  return kept.filter(({ at, until = at + longestMs }) => until > now);
}

/** Acknowledges problems for all admins. Replaces earlier acknowledgements of the same problems. */
export async function acknowledge(
  host: Host,
  problems: readonly NewAcknowledgement[],
  by: string,
): Promise<void> {
  const at = Math.floor(host.clock.now());
  const made = problems.map(
    ({ forHours, ...problem }): Acknowledgement => ({
      ...problem,
      by,
      at,
      ...(forHours === undefined ? {} : { until: at + forHours * hourMs }),
    }),
  );
  const about = new Set(made.map(({ problem }) => problem));
  await changeAcknowledged(host, (before) =>
    [...made.map((one) => withEarlier(one, before)), ...before.filter(({ problem }) => !about.has(problem))]
      // The last ones may be dropped.
      .sort((a, b) => Number(b.accepted !== undefined) - Number(a.accepted !== undefined)),
  );
  await noteEvent(host, {
    kind: 'problem-acknowledged',
    severity: 'info',
    by,
    text: `${made[0]?.accepted === undefined ? 'Acknowledged' : 'Accepted'}: ${made[0]?.title.replace(/\.$/, '') ?? ''}${made.length > 1 ? ` and ${made.length - 1} more` : ''}.`,
    ...(made[0]?.note === undefined ? {} : { details: [made[0].note] }),
  });
}

/** What admins have accepted adds up. */
function withEarlier(word: Acknowledgement, before: readonly Acknowledgement[]): Acknowledgement {
  if (word.accepted === undefined) return word;
  const earlier = before.find(({ problem }) => problem === word.problem)?.accepted ?? [];
  return {
    ...word,
    until: never,
    accepted: [...new Set([...word.accepted, ...earlier])].slice(0, maxAccepted),
  };
}

/** Shows the problems again. Ignores those that are not acknowledged. */
export async function withdrawAcknowledgement(host: Host, problems: readonly string[]): Promise<void> {
  await changeAcknowledged(host, (before) => before.filter(({ problem }) => !problems.includes(problem)));
}

/** `edit` may be called again, if another admin was quicker. */
export async function changeAcknowledged(
  host: Host,
  edit: (before: readonly Acknowledgement[]) => Acknowledgement[],
): Promise<void> {
  for (let left = tries; left > 0; left--) {
    const { revision, text } = await revisions.read(host.engine);
    const before = unexpired(text, host.clock.now());
    const after = edit(before).slice(0, mostKept);
    if (JSON.stringify(after) === JSON.stringify(before)) return;
    if (
      (await revisions.replace(host.engine, revision, nextText(text, keptSchema, after, what))) !== undefined
    )
      return;
  }
  throw new MinimeError({
    kind: 'busy',
    message: 'The problem was not acknowledged: other admins acknowledge problems at this moment.',
    remedy: 'Try again.',
  });
}
