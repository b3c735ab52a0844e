import { z } from 'zod';
import { type Policy, policySchema } from '../../../contract/cluster/policy.ts';
import { readStored } from '../../../contract/stored/stored.ts';
import { parseJson } from '../../util/json.ts';
import { ParseCache } from '../../util/parseCache.ts';
import { nextText } from '../../util/storedFile.ts';

/**
 * Policy documents are named after their revision, so that only one of two editors can create the next one.
 */
export const policyPrefix = 'policy-';
export const policyName = (revision: number): string => `${policyPrefix}${revision}`;

const envelopeSchema = z.object({
  /** Unix milliseconds. */
  editedAt: z.number().int().nonnegative(),
  editedBy: z.string(),
  policy: policySchema,
});

export interface PolicyRevision {
  policy: Policy;
  revision: number;
  editedAt: number;
  editedBy: string;
}

export type PolicyReading =
  | { state: 'good'; found: PolicyRevision }
  /** Written by a newer version, cut short, or otherwise invalid: `problem` says how. */
  | { state: 'bad'; revision: number; problem: string; isNewer: boolean };

/** `before`: the revision that this one follows. Keeps its unknown fields, and throws `NewerError`. */
export const formatPolicy = (
  { policy, revision, editedAt, editedBy }: PolicyRevision,
  before?: string,
): string =>
  nextText(before, envelopeSchema, { editedAt, editedBy, policy: { ...policy, revision } }, 'The policy');

const known = new ParseCache<PolicyReading>();

export const parsePolicy = (revision: number, text: string): PolicyReading =>
  known.of(`${revision} ${text}`, () => parse(revision, text));

function parse(revision: number, text: string): PolicyReading {
  const parsed = readStored(parseJson(text), envelopeSchema);
  if (parsed.state !== 'good')
    return { state: 'bad', revision, problem: parsed.cause.slice(0, 500), isNewer: parsed.state === 'newer' };
  const { policy, editedAt, editedBy } = parsed.value;
  return { state: 'good', found: { policy: { ...policy, revision }, revision, editedAt, editedBy } };
}

/** All revisions, newest first. */
export function policyReadings(documents: ReadonlyMap<string, string>): PolicyReading[] {
  return revisionsOf(documents.keys()).map((revision) =>
    parsePolicy(revision, documents.get(policyName(revision)) ?? ''),
  );
}

/** Newest first. */
export function revisionsOf(names: Iterable<string>): number[] {
  return [...names]
    .map((name) => /^policy-([1-9]\d{0,14})$/.exec(name)?.[1])
    .filter((digits) => digits !== undefined)
    .map(Number)
    .sort((a, b) => b - a);
}
