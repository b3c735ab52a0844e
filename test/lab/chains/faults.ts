import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { BackupSite } from '../backup/site.ts';
import type { CommandResult } from '../command.ts';
import type { Dice } from './dice.ts';
import type { Storage } from './storage.ts';

export interface Scene {
  site: BackupSite;
  storage: Storage;
  dice: Dice;
}

export interface Victim {
  /** The words after `vmcl backup`. */
  command: [string, ...string[]];
  /** About how much it writes. */
  bytes: number;
  /** True once its result has its final name. */
  isPublished: () => Promise<boolean>;
}

/** `midway`: at a random byte. `at the end`: around the moment at which it publishes. */
export type Moment = 'midway' | 'at the end';

/** Runs the command into the fault, and repairs the storage. Resolves with true if the command reported success. */
export type Fault = (scene: Scene, victim: Victim, moment: Moment) => Promise<boolean>;

const killed = 137;
const noRoom = /is full|Make room|ENOSPC/;

/** Starts the command, and calls `act` at that moment, or at its end if that comes first. */
async function during(
  { site, storage, dice }: Scene,
  { command, bytes, isPublished }: Victim,
  moment: Moment,
  act: () => Promise<void>,
): Promise<CommandResult> {
  const usedThen =
    (await storage.used()) + (moment === 'midway' ? dice.below(bytes) : Number.POSITIVE_INFINITY);
  let hasEnded = false;
  const running = site.vmcl(...command).finally(() => {
    hasEnded = true;
  });
  const isTime = async (): Promise<boolean> =>
    hasEnded || (await storage.used()) > usedThen || (await isPublished());
  while (!(await isTime())) await sleep(2);
  await sleep(dice.below(20));
  await act();
  return await running;
}

export const powerCut: Fault = async (scene, victim, moment) => {
  const { site, storage, dice } = scene;
  // A program that outlives its storage must not claim a point that is lost.
  const [afterJournal, diesToo] = [dice.isHeads(), dice.isHeads()];
  const ended = await during(scene, victim, moment, async () => {
    await storage.cutPower(afterJournal);
    if (diesToo)
      await site.shell(
        'pid=$(cat /run/backup.pid); grep -qs vmcl.cjs /proc/$pid/cmdline && kill -9 $pid || true',
      );
  });
  await storage.powerOn();
  const what = `power cut ${moment}${afterJournal ? ', after the journal' : ''}`;
  return judge(
    what,
    ended,
    diesToo && ended.exitCode === killed ? /^/ : /its disk has errors|can only be read|EIO|EROFS/,
  );
};

/** From the start, there is room only up to that moment. */
export const fullDisk: Fault = async ({ site, storage, dice }, { command, bytes }, moment) => {
  const left = moment === 'midway' ? dice.below(bytes) : bytes + dice.below(bytes / 4);
  await storage.fill(left);
  const ended = await site.vmcl(...command);
  await storage.makeRoom();
  return judge(`${left} bytes free`, ended, noRoom);
};

/** Another program takes the room, so no check at the start helps. */
export const diskFillsUp: Fault = async (scene, victim, moment) => {
  const ended = await during(scene, victim, moment, () => scene.storage.fill(0));
  await scene.storage.makeRoom();
  return judge(`disk fills up ${moment}`, ended, noRoom);
};

/** True for a success. A failure must name its cause. */
function judge(fault: string, { exitCode, stderr }: CommandResult, cause: RegExp): boolean {
  console.log(`${fault}: exit code ${exitCode}. ${stderr.split('\n')[0]}`);
  if (exitCode === 0) return true;
  expect.soft(stderr).toMatch(cause);
  return false;
}
