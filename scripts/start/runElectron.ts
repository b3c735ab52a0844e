import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { REPORT_SWITCH, startReports } from '../../electron/shell/startReport.ts';
import { timeLimit } from '../../src/util/timeLimit.ts';
import { describeEnding, whyNoWindow } from './electronFailure.ts';
import { type Ending, runInForeground, stopSignals } from './foreground.ts';

/**
 * Milliseconds for each step. Between `ready` and `shown`, the admin may have to unlock a keyring. A crash within
 * `steady` after `shown`, as at the first paint, is still a failed start.
 */
const defaultLimits = { ready: 30_000, shown: 90_000, steady: 5_000, exit: 5_000 };
const KEPT_CHARACTERS = 20_000;
/** The exit code of a Windows program that Ctrl+C has ended. */
const CONTROL_C_EXIT = 0xc000013a;

export type Outcome =
  /** Closed or interrupted by the admin, or a running Minime has shown its window instead. */
  | { kind: 'ended'; exitCode: number }
  | { kind: 'crashed'; how: string }
  | { kind: 'no-window'; because: string };

/** Runs Electron until it ends. One that shows no window in time is ended. */
export async function runElectron(
  runtime: string,
  words: readonly string[],
  limits: typeof defaultLimits = defaultLimits,
): Promise<Outcome> {
  const seen = { ready: false, window: false, steadyAt: 0, stop: false, hangMs: 0, text: '' };
  let limit: { cancel(): void } | undefined;
  let readRest = (): Promise<unknown> => Promise.resolve();

  const end = (child: ChildProcess): void => {
    limit?.cancel();
    child.kill();
    setTimeout(() => child.kill('SIGKILL'), limits.exit).unref();
  };
  const allow = (child: ChildProcess, ms: number): void => {
    limit?.cancel();
    limit = timeLimit(ms, () => {
      seen.hangMs = ms;
      end(child);
    });
  };
  const hear = (child: ChildProcess, line: string): void => {
    // Chromium's other processes write to the same pipe, so a report may follow half a line of theirs.
    if (line.endsWith(startReports.ready)) {
      seen.ready = true;
      allow(child, limits.shown);
    } else if (line.endsWith(startReports.shown) || line.endsWith(startReports.handedOver)) {
      seen.window = true;
      if (line.endsWith(startReports.shown)) seen.steadyAt = performance.now() + limits.steady;
      limit?.cancel();
    } else {
      seen.text = `${seen.text}${line}\n`.slice(-KEPT_CHARACTERS);
      process.stderr.write(`${line}\n`);
    }
  };

  const ending = await runInForeground(runtime, [`--${REPORT_SWITCH}`, ...words], {
    stdio: ['inherit', 'inherit', 'pipe'],
    // Editors that are built on Electron pass this on. It would turn ours into a plain Node.
    env: { ...process.env, ELECTRON_RUN_AS_NODE: undefined },
    onSpawn(child) {
      const { stderr } = child;
      if (stderr === null) return;
      allow(child, limits.ready);
      const lines = createInterface({ input: stderr }).on('line', (line) => hear(child, line));
      const closed = once(lines, 'close').catch(() => undefined);
      // A process that Electron has started may keep the pipe open for ever.
      readRest = async () => {
        const wait = timeLimit(1000, () => lines.close());
        await closed;
        wait.cancel();
        stderr.destroy();
      };
    },
    onStop(child) {
      seen.stop = true;
      if (!seen.window) end(child);
    },
  });
  await readRest();
  limit?.cancel();

  if (seen.hangMs > 0 && !seen.stop) {
    return { kind: 'no-window', because: `it did not respond within ${seen.hangMs / 1000} s` };
  }
  // An empty file, as a full disk leaves it, ends with 0 too.
  if ('code' in ending && ending.code === 0 && (seen.ready || seen.window || seen.stop))
    return { kind: 'ended', exitCode: 0 };
  if (seen.stop || wasStopped(ending)) return { kind: 'ended', exitCode: 1 };
  if (seen.window && performance.now() >= seen.steadyAt)
    return { kind: 'crashed', how: describeEnding(ending) };
  return { kind: 'no-window', because: whyNoWindow(ending, seen.text) };
}

/** Ctrl+C reaches both processes, and may end Electron before this one notices it. */
const wasStopped = (ending: Ending): boolean =>
  'code' in ending &&
  (ending.signal === null ? ending.code === CONTROL_C_EXIT : stopSignals.includes(ending.signal));
