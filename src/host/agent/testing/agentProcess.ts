import { join } from 'node:path';
import { startDiskProcess, useDiskProcesses } from '../../adapters/linux/disk-process/reach.ts';
import { filesCommand, serveFiles } from '../../adapters/linux/disk-process/serveFiles.ts';
import { ChildRunner } from '../../adapters/linux/runner/childRunner.ts';
import { withFileLock } from '../../adapters/linux/runner/fileLock.ts';
import { systemClock } from '../../ports/clock.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { Agent } from '../agent.ts';

/**
 * How long a disk may take to answer, including the start of its process on a busy machine. On real hosts it is
 * 10 s.
 */
const diskLimitMs = 5000;

/**
 * Runs the agent of n1 as a process that a test can stop. Files, locks and time are real, the rest of the
 * host is scripted: n2 was fenced, and both quorum disks are in `FOLDER/quorum`. Sends the messages of the
 * agent to the test.
 */
async function runAgent(folder: string): Promise<void> {
  const quorum = join(folder, 'quorum');
  useDiskProcesses(quorum, startDiskProcess, diskLimitMs);
  const runner = new ChildRunner();
  const fake = new FakeHost(folder);
  fake.disks = ['n1', 'n2'].map((home) => ({
    home,
    folder: join(quorum, home),
    source: '',
    readOnly: false,
  }));
  const agent = new Agent({
    host: {
      ...fake.host,
      clock: systemClock,
      engine: {
        ...fake.host.engine,
        lossOf: async () => ({ state: 'fenced', fencedAt: systemClock.now() }),
      },
      exclusively: (what, work, waitS = 60) =>
        withFileLock(runner, join(folder, 'run', `${what}.lock`), waitS, work),
    },
    self: 'n1',
    watch: (listener) => fake.host.hypervisor.watch(listener),
    tell: (text) => process.send?.(text),
    die: () => process.exit(1),
  });
  process.once('SIGTERM', () => void agent.end().then(() => process.exit()));
  await agent.begin();
}

const [, , folder = ''] = process.argv;
if (folder === filesCommand) serveFiles();
else void runAgent(folder);
