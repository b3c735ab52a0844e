import { MinimeError } from '../../contract/errors.ts';
import { clearFlag, hasFlag, setFlag } from '../cluster/run-files/flags.ts';
import { isPaused } from '../cluster/run-files/pause.ts';
import type { Host } from '../host.ts';
import type { EngineState, WitnessState } from '../ports/clusterEngine.ts';
import { readSurvival } from './survivor.ts';

/*
 * Decides when one of two hosts asks its witness. The witness does not know which host has quorum: if the two
 * are cut off from each other, it gives its vote to the one that connects first, and does not reconsider a
 * refusal. So a host that waits for its partner anyway does not ask. Otherwise it could take the vote from
 * the survivor, which would be reset.
 */

/**
 * A client that has just started connects within a second, and is refused for less than four seconds if the
 * other host has just died.
 */
const answerMs = 8000;
const lookEveryMs = 500;

type Chore = 'stand-back' | 'ask-anew' | 'forget-standing-back' | 'count';

async function choreOf(host: Host, state: EngineState): Promise<Chore | undefined> {
  const { engine, witness, waitsFor, quorate, members } = state;
  if (engine !== 'running' || witness === undefined) return undefined;
  // Unlike `quorate`, `waitsFor` is never the result of a tool that has failed.
  // To stop the client then would cost the quorum.
  if (waitsFor !== undefined && !(await isPaused(host))) {
    if ((await readSurvival(host))?.partner !== waitsFor)
      return witness.client === 'stopped' ? undefined : 'stand-back';
    if (witness.client === 'answered' && !witness.votes) return 'ask-anew';
  }
  if (witness.isUncounted === true && quorate && members.every(({ online }) => online)) return 'count';
  if (!(await hasFlag(host, 'witness-unasked'))) return undefined;
  return witness.client === 'stopped' ? 'ask-anew' : 'forget-standing-back';
}

/** The agent calls this after each change of the engine, so it first goes by the last known state. */
export async function tendWitnessVote(host: Host): Promise<void> {
  const { engine } = host;
  if ((await choreOf(host, await engine.state())) === undefined) return;
  await host.exclusively('witness', async () => {
    const chore = await choreOf(host, await engine.state({ fresh: true }));
    if (chore === 'stand-back') await standBack(host);
    else if (chore === 'ask-anew') await askAnew(host);
    else if (chore === 'forget-standing-back') await clearFlag(host, 'witness-unasked');
    else if (chore === 'count') await engine.countWitness(true).then(() => askAnew(host));
  });
}

async function standBack(host: Host): Promise<void> {
  await setFlag(host, 'witness-unasked');
  await host.engine.askWitness(false);
}

/** Resolves once the witness votes, or has had time to. */
async function askAnew(host: Host): Promise<WitnessState | undefined> {
  const { engine, clock } = host;
  await standBack(host);
  await engine.askWitness(true);
  await clearFlag(host, 'witness-unasked');
  const end = clock.elapsed() + answerMs;
  for (; ; await clock.sleep(lookEveryMs)) {
    const { witness } = await engine.state({ fresh: true });
    if (witness?.votes !== false || clock.elapsed() >= end) return witness;
  }
}

/**
 * Records an admin's confirmation that `target` is off. If this host waits for it as one of two with a
 * witness, it then has quorum: with the witness's vote, or without a witness that does not answer. Rejects
 * with `conflict` if the witness knows better.
 */
export async function confirmOffBeforeWitness(host: Host, target: string): Promise<void> {
  const { engine } = host;
  await host.exclusively('witness', async () => {
    const before = await engine.state({ fresh: true });
    const needsWitness = before.witness !== undefined && before.waitsFor === target;
    const witness = needsWitness ? await askAnew(host) : undefined;
    if (witness?.votes === false && witness.client === 'answered') throw stillAsks(target, witness);
    await engine.confirmFenced(target);
    if (witness?.votes !== false) return;
    await engine.countWitness(false);
    // A fencing counts only if it ends after the loss is noticed, which takes quorum.
    await engine.confirmFenced(target);
  });
}

const stillAsks = (target: string, { address }: WitnessState): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    host: target,
    message: `${target} is not off: it has the vote of the witness ${address}.`,
    cause: 'It runs, but no heartbeat gets through between the two hosts.',
    remedy: `Repair the heartbeat links. Or power ${target} off, and confirm again.`,
  });
