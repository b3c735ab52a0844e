import { join } from 'node:path';
import { z } from 'zod';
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
 * newest data. It stores that fact, and after a boot ends Corosync's wait for all. It needs the
 * witness's vote for that. Until its next boot, the witness's client keeps that vote without asking again.
 *
 * It must not cast a second vote instead. When the partner returns, Corosync would expect four votes, and
 * then refuse to take the second one back, because that would cost the quorum.
 *
 * The mark must be gone before the partner decides anything. A partner that returns first compares its record
 * of copies, and pledges, so both calls remove the mark even if the agent here does not run.
 */

const markSchema = z.object({ partner: z.string(), since: z.number() });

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
  if (partner === undefined || !state.quorate || isMember(state, partner)) return false;
  return await isMarked(host, partner);
}

/** Stores or removes the mark, and lets a host that has it go on once the witness votes. */
export async function tendSurvival(host: Host): Promise<void> {
  if (!(await isAnythingDue(host))) return;
  const state = await host.engine.state({ fresh: true });
  if (state.engine !== 'running') return;
  const partner = await partnerOf(host, state);
  if (partner === undefined || isMember(state, partner)) return await endSurvival(host);
  if (!(await isMarked(host, partner))) {
    if (await hasSurvived(host, state, partner)) await mark(host, partner);
  } else if (!state.quorate && state.witness?.votes === true) await host.engine.stopWaiting();
}

/** The agent looks often, so this goes by the engine's last known state. */
async function isAnythingDue(host: Host): Promise<boolean> {
  const { engine, witness, quorate, members } = await host.engine.state();
  if (engine !== 'running') return false;
  const hasMark = (await readIfExists(pathOf(host))) !== undefined;
  if (witness === undefined) return hasMark;
  const isAlone = members.some(({ online }) => !online);
  return hasMark !== isAlone || (hasMark && !quorate);
}

const isMember = ({ members }: EngineState, host: string): boolean =>
  members.some(({ name, online }) => name === host && online);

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
