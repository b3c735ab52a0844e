import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Argument, Command, Option } from 'commander';
import { type Like, likes } from '../lab/names.ts';
import { duration, labName, type StepMessage, timedLine } from './steps.ts';

/**
 * Runs a demo (`journey.ts` or `KINDJourney.ts`), and cleans up however it ends. The journey is a process group of its own, so all of it
 * can be stopped at any point, and nothing of it still builds the lab while that is removed.
 */

const stopMs = 30_000;

/** Signals of the terminal do not reach it. */
const startApart = (script: string, args: readonly string[], withMessages = false): ChildProcess =>
  spawn(process.execPath, [...process.execArgv, join(import.meta.dirname, script), ...args], {
    detached: true,
    stdio: withMessages ? ['ignore', 'inherit', 'inherit', 'ipc'] : ['ignore', 'ignore', 'inherit'],
  });

const succeeds = async (child: ChildProcess): Promise<boolean> => (await once(child, 'close'))[0] === 0;

/** False if no process of the group is left. */
function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals | 0): boolean {
  try {
    return pid !== undefined && process.kill(-pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}

/** Like Ctrl-C, so that apt and mmdebstrap can end cleanly. */
async function stopGroup(child: ChildProcess): Promise<void> {
  signalGroup(child, 'SIGINT');
  for (const end = Date.now() + stopMs; Date.now() < end; await sleep(100))
    if (!signalGroup(child, 0)) return;
  signalGroup(child, 'SIGKILL');
}

const command = new Command('demo')
  .addArgument(
    new Argument(
      '[kind]',
      'with simulated ESXi hosts, of a total loss, of an intrusion, without shared storage, with a UPS, or of a patch day',
    ).choices(['vmware', 'recovery', 'vault', 'replica', 'power', 'update']),
  )
  .addOption(new Option('--like <distribution>', 'with the differences of this distribution').choices(likes))
  .parse();
const [kind] = command.args;
const { like = '' } = command.opts<{ like?: Like }>();
if (kind !== undefined && like !== '') command.error(`The demo "${kind}" does not take --like.`);

const began = Date.now();
const interrupted = new Promise<'interrupted'>((resolve) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => resolve('interrupted'));
});
// The terminal may be gone, and the lab must still be removed.
process.stdout.on('error', () => undefined);

const folder = await mkdtemp(join(tmpdir(), 'minime-demo-'));
const journey = startApart(kind === undefined ? 'journey.ts' : `${kind}Journey.ts`, [folder, like], true);
let step: StepMessage = { title: 'Start', hasLab: false };
journey.on('message', (message: StepMessage) => {
  step = message;
});

const outcome = await Promise.race([succeeds(journey), interrupted]);
const failures =
  outcome === true ? [] : [`${step.title}${outcome === 'interrupted' ? ' (interrupted)' : ''}`];
if (outcome === 'interrupted') console.log('\nInterrupted. Cleaning up …');

const cleanUpBegan = Date.now();
await stopGroup(journey);
const isDown = !step.hasLab || (await succeeds(startApart('../lab/cli.ts', ['down', `--lab=${labName}`])));
await rm(folder, { recursive: true, force: true });
if (!isDown) failures.push('Clean up');
console.log(timedLine(isDown ? 'ok' : 'FAILED', cleanUpBegan, `Clean up (${duration(began)} in all)`));

console.log(failures.length === 0 ? 'demo passed' : `demo failed: ${failures.join('; ')}`);
process.exitCode = failures.length === 0 ? 0 : 1;
