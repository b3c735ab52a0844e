import { initialPolicy, type Policy } from '../../../contract/cluster/policy.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { newerRemedy } from '../../../contract/stored/stored.ts';
import type { Host } from '../../host.ts';
import { noteEvent } from '../history/note.ts';
import { policyEvent } from './changes.ts';
import {
  formatPolicy,
  type PolicyReading,
  type PolicyRevision,
  policyName,
  policyPrefix,
  policyReadings,
  revisionsOf,
} from './document.ts';

const keptRevisions = 5;
/**
 * Limit for all revisions together, in characters: they must fit into Pacemaker's messages (see
 * `pacemaker/documents.ts`).
 */
const keptTogether = 200_000;

export interface PolicyInForce {
  /** Null if the policy was never edited. `initialPolicy` then applies. */
  found: PolicyRevision | null;
  /** The newest revision, even if it is invalid. 0 if there is none. */
  newest: number;
  problems: Finding[];
}

/**
 * The policy in force. If the newest revision is invalid, it is reported as a problem, and the newest valid
 * one applies, because a failover must be able to continue. Rejects with `unreachable` while the engine is
 * down.
 */
export async function readPolicyInForce(host: Host): Promise<PolicyInForce> {
  const readings = policyReadings(await host.engine.documents(policyPrefix));
  const good = readings.find((reading) => reading.state === 'good');
  const problems = readings
    .slice(0, good === undefined ? undefined : readings.indexOf(good))
    .flatMap((reading) => (reading.state === 'bad' ? [unreadable(reading)] : []));
  const [first] = readings;
  const newest = first === undefined ? 0 : first.state === 'good' ? first.found.revision : first.revision;
  return { found: good?.found ?? null, newest, problems };
}

/** The policy in force, for callers that do not need its problems. */
export async function readPolicy(host: Host): Promise<PolicyRevision | null> {
  return (await readPolicyInForce(host)).found;
}

/**
 * Makes `policy` the next revision if it is based on the newest one. Rejects with `conflict` if another edit
 * came first, with `unreachable` while the engine is down, and with `invalid-input` if it is too big.
 * `changes`: descriptions from the policy editor.
 */
export async function setPolicy(
  host: Host,
  policy: Policy,
  editedBy: string,
  changes: readonly string[] = [],
): Promise<number> {
  const { found, newest } = await readPolicyInForce(host);
  const revision = newest + 1;
  const before = (await host.engine.documents(policyPrefix)).get(policyName(newest));
  const text = formatPolicy({ policy, revision, editedAt: host.clock.now(), editedBy }, before);
  if (policy.revision !== newest) throw await overtaken(host, policy.revision);
  if (!(await host.engine.createDocument(policyName(revision), text)))
    throw await overtaken(host, policy.revision);
  const documents = await host.engine.documents(policyPrefix);
  // Another edit has just created a newer revision. It was based on ours, or ours filled a gap that others
  // had left. In both cases theirs applies.
  if ((revisionsOf(documents.keys())[0] ?? 0) > revision) throw await overtaken(host, policy.revision);
  await removeSurplus(host, documents);
  host.log.info({ revision, editedBy }, 'saved the edited policy');
  await noteEvent(host, policyEvent({ before: policyOf(found), after: policy, revision, editedBy, changes }));
  return revision;
}

/**
 * Revisions to delete. The two newest always stay, so that an edit never mistakes a gap for the next free
 * number.
 */
export function surplusRevisions(documents: ReadonlyMap<string, string>): number[] {
  let together = 0;
  return revisionsOf(documents.keys()).filter((revision, index) => {
    together += documents.get(policyName(revision))?.length ?? 0;
    return index >= keptRevisions || (index >= 2 && together > keptTogether);
  });
}

async function removeSurplus(host: Host, documents: ReadonlyMap<string, string>): Promise<void> {
  for (const revision of surplusRevisions(documents)) {
    try {
      await host.engine.removeDocument(policyName(revision));
    } catch (error) {
      // The new policy is in force anyway, and the next edit removes the leftovers.
      host.log.warn({ error, revision }, 'cannot remove an old policy');
    }
  }
}

async function overtaken(host: Host, theirs: number): Promise<MinimeError> {
  const { found, newest } = await readPolicyInForce(host);
  const by = found === null ? '' : ` by ${found.editedBy}`;
  return new MinimeError({
    kind: 'conflict',
    message: `The policy was changed${by} in the meantime.`,
    cause: `Revision ${newest} is in force, the edit began with revision ${theirs}.`,
    remedy: 'Check what changed, then edit again.',
  });
}

const unreadable = ({ revision, problem, isNewer }: Extract<PolicyReading, { state: 'bad' }>): Finding => ({
  id: 'policy-unreadable',
  severity: 'error',
  subject: policyName(revision),
  title: `Revision ${revision} of the policy cannot be understood.`,
  cause: `It ${isNewer ? 'was written by a newer Minime' : 'is damaged'}; an older revision, or else the initial policy, counts. ${problem}`,
  remedy: isNewer ? newerRemedy : 'Apply the policy again.',
});

/** For planning, which always needs a policy. */
export const policyOf = (found: PolicyRevision | null): Policy => found?.policy ?? initialPolicy;
