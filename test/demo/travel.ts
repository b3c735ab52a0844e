import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { version } from '../../package.json' with { type: 'json' };
import { buildHostProgram } from '../../scripts/build/hostProgram.ts';
import { root } from '../../scripts/build/targets.ts';
import { toErrorInfo } from '../../src/contract/errors.ts';
import { hostLogs } from '../lab/hostLogs.ts';
import { imageOf, Lab } from '../lab/lab.ts';
import { type Like, likes, releases } from '../lab/names.ts';
import { installPrerequisites, requirePrerequisites, unsuitable } from '../lab/prerequisites.ts';
import { ensureRealGuest } from '../lab/real-guest/disk.ts';
import type { MinimeVersion } from '../support/labConsole.ts';
import { detail, labName, step } from './steps.ts';

const logFile = join(root, 'test-results/demo-hosts.log');

async function prepare(hostProgram: string, like: Like | undefined): Promise<void> {
  const beforeLab = { hasLab: false };
  const prerequisites = async (): Promise<void> => {
    if ((await unsuitable()) === undefined) await installPrerequisites(detail);
    await requirePrerequisites();
  };
  await step('Check and install the prerequisites', prerequisites, beforeLab);
  const build = () =>
    Promise.all([
      buildHostProgram(hostProgram),
      imageOf({ release: releases[0], like }, detail),
      ensureRealGuest(detail),
    ]);
  await step('Build the host program, the image of the hosts, and the guest', build, beforeLab);
}

/** Runs the steps of a demo, and ends the process. `main.ts` starts that with a temporary folder, and removes it and the lab afterwards. */
export async function travel(
  journey: (app: MinimeVersion, like: Like | undefined) => Promise<void>,
): Promise<never> {
  const [folder, wanted] = process.argv.slice(2);
  const like = likes.find((name) => name === wanted);
  if (folder === undefined) throw new Error('Start the demo with "npm run demo".');
  const hostProgram = join(folder, 'vmcl.cjs');
  // Without `main.ts`, nobody is left to report to.
  process.once('disconnect', () => process.exit(1));
  const began = Date.now();
  try {
    await prepare(hostProgram, like);
    // The console keeps its files there.
    process.env.TMPDIR = folder;
    await journey({ version, hostProgram }, like);
    process.exit(0);
  } catch (thrown) {
    const { message, cause, remedy, details } = toErrorInfo(thrown);
    console.log([message, cause, remedy, details].filter((line) => line !== undefined).join('\n'));
    const lab = await Lab.attach(labName).catch(() => undefined);
    if (lab !== undefined) {
      await mkdir(dirname(logFile), { recursive: true });
      await writeFile(logFile, await hostLogs(lab, began));
      console.log(`The last lines of the hosts' logs are in ${logFile}.`);
    }
    process.exit(1);
  }
}
