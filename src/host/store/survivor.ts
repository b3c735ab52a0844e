import { join } from 'node:path';
import { z } from 'zod';
import { MinimeError } from '../../contract/errors.ts';
import { isPaused } from '../cluster/run-files/pause.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { type EngineState, pacemakerAnswers } from '../ports/clusterEngine.ts';
import { rm } from '../util/files.ts';
import { readIfExists, readJsonIfExists } from '../util/filesIfThere.ts';
import { writeStored } from '../util/storedFile.ts';
import { isUnchecked } from './voters.ts';

/*
 * One of two hosts with a witness is the survivor while its partner is fenced or has left, and has not been
 * seen since. The partner cannot get quorum without meeting it (`wait_for_all`), so the survivor has the
 * newest data. It stores that fact, and casts its partner's vote too. Two votes of three are a quorum without
 * the witness. After a boot they and the witness's vote are all three, which ends Corosync's wait for all.
 *
 * The witness's client ends if it starts, or sees the expected votes change, while a host has another number
 * of votes than one (`check_vqinfo_validity` in corosync-qdevice). That happens on both hosts when the
 * partner returns, so each starts its client again once the votes are as usual.
 *
 * The mark must be gone before the partner decides anything. A partner that returns first compares its record
 * of copies, and pledges, so both calls remove the mark even if the agent here does not run.
 */

const markSchema = z.object({ partner: z.string(), since: z.number() });
/** Two hosts and their witness. */
const allVotes = 3;

const pathOf = ({ paths }: Host): string => join(paths.state, 'survivor.json');

export const readSurvival = (host: Host): Promise<z.infer<typeof markSchema> | undefined> =>
  readJsonIfExists(pathOf(host), markSchema);

/** Ends this host's time as the survivor. Rejects if the mark stays. */
export async function endSurvival(host: Host): Promise<void> {
  if ((await readIfExists(pathOf(host))) !== undefined) await rm(pathOf(host), { force: true });
}

/** True if this host is the survivor, and has quorum. */
export async function isSurvivor(host: Host): Promise<boolean> {
  const state = await host.engine.state();
  const partner = await partnerOf(host, state);
  if (partner === undefined || !state.quorate || state.memberVotes?.[partner] !== undefined) return false;
  return await isMarked(host, partner);
}

/** Gives this host the votes that it is due, and stores or removes the mark. */
export async function tendVotes(host: Host): Promise<void> {
  const tend = async (): Promise<void> => {
    const state = await host.engine.state({ fresh: true });
    const self = await nodeNameOf(host);
    const partner = await partnerOf(host, state);
    if (state.engine !== 'running') return;
    if (partner === undefined) return await endSurvival(host);
    const { [self]: ownVotes, [partner]: partnersVotes } = state.memberVotes ?? {};
    // A partner without a vote has handed it over, and is about to leave.
    if (partnersVotes === 0) return;
    const isAlone = partnersVotes === undefined;
    if (!isAlone) await endSurvival(host);
    else if (!(await isMarked(host, partner))) {
      if (!(await hasSurvived(host, state, partner))) return;
      await mark(host, partner);
    }
    // After a boot, the witness's client must have started before this host takes a second vote.
    if (isAlone && !state.quorate && state.witness?.votes !== true) return;
    const votes = isAlone ? 2 : 1;
    if (ownVotes !== votes || state.votes?.expected !== allVotes)
      await host.engine.setVotes({ [self]: votes }, allVotes);
  };
  if (await isAnythingDue(host)) await host.exclusively('votes', tend);
  const { witness, memberVotes = {} } = await host.engine.state();
  if (witness?.votes === false && Object.values(memberVotes).every((votes) => votes === 1))
    await host.engine.retryWitness();
}

/** Takes the vote of a partner that is about to leave, so that this host needs the witness at no moment. */
export function takeVoteOf(host: Host, asker: string): Promise<void> {
  return host.exclusively('votes', async () => {
    const state = await host.engine.state({ fresh: true });
    if ((await partnerOf(host, state)) !== asker || !state.quorate || (await isUnchecked(host)))
      throw new MinimeError({
        kind: 'conflict',
        message: `${await nodeNameOf(host)} cannot go on without ${asker}: it has no quorum, or has not caught up.`,
      });
    await mark(host, asker);
    await host.engine.setVotes({ [asker]: 0, [await nodeNameOf(host)]: 2 }, allVotes);
  });
}

/** The agent looks often, so this goes by the engine's last known state. */
async function isAnythingDue(host: Host): Promise<boolean> {
  const { engine, witness, memberVotes = {}, votes, members } = await host.engine.state();
  if (engine !== 'running') return false;
  const hasMark = (await readIfExists(pathOf(host))) !== undefined;
  if (witness === undefined) return hasMark;
  const isAlone = members.some(({ online }) => !online);
  const own = memberVotes[await nodeNameOf(host)];
  return hasMark !== isAlone || own !== (isAlone ? 2 : 1) || votes?.expected !== allVotes;
}

/** The other host. Undefined unless there are two, and a witness. */
async function partnerOf(host: Host, { witness }: EngineState): Promise<string | undefined> {
  const self = await nodeNameOf(host);
  const [partner, ...more] = ((await clusterHosts(host))?.hosts ?? []).filter((name) => name !== self);
  return witness !== undefined && more.length === 0 ? partner : undefined;
}

const isMarked = async (host: Host, partner: string): Promise<boolean> =>
  (await readSurvival(host))?.partner === partner;

/** On a full system disk this host still goes on, but only until its next boot. */
const mark = (host: Host, partner: string): Promise<void> =>
  writeStored(pathOf(host), markSchema, { partner, since: host.clock.now() }).catch((error: unknown) =>
    host.log.warn({ error }, 'cannot record that this host goes on alone'),
  );

/** A host that has not caught up with its partner may lack what that has written alone. */
async function hasSurvived(host: Host, state: EngineState, partner: string): Promise<boolean> {
  if (!state.quorate || !pacemakerAnswers(state) || (await isUnchecked(host)) || (await isPaused(host)))
    return false;
  const { state: loss } = await host.engine.lossOf(partner);
  return loss === 'fenced' || loss === 'left';
}
