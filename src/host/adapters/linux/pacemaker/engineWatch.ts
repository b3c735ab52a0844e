import { debounce, type Trigger, throttle } from '../../../../util/throttle.ts';
import type { Follow, Runner } from '../../../ports/runner.ts';
import type { Watch } from '../../../ports/watch.ts';
import { lineByLine } from '../runner/lineByLine.ts';

/**
 * How we notice which part of the state has changed:
 * - Every message between the cluster's daemons increments Corosync's `runtime.services` keys. So does every
 *   change of membership or of Pacemaker's state. `corosync-cmapctl -T` prints that at once, and nothing
 *   while the cluster is idle. Corosync counts a message before the receiving daemon has acted on it, so an
 *   immediate read may return the old state. We read again after a moment without messages.
 * - Corosync logs at once that a link goes down or comes up. Its statistics show it up to 1.5 s later.
 * - The client of the witness logs every few seconds while it gets no answer, and nothing when it gets one again.
 * - Nothing announces latencies, a poison-pill disk that fails, or a new configuration file, so we read these
 *   at intervals.
 */
export interface EngineWatcher {
  /** Anything may have changed, above all who is a member. */
  onMembers(): void;
  /** Pacemaker's daemons have exchanged messages. Corosync itself has not changed. */
  onMessages(): void;
  onLinks(): void;
  onWitness(): void;
  onFigures(): void;
}

/** The second pause is for a daemon that was too busy to act on the last message during the first. */
const restPausesMs = [1000, 9000];
const linksRestPausesMs = [2000, 2000];
/** The first pause is longer than that between two complaints of the client. */
const witnessRestPausesMs = [3000, 7000];
/** A failover causes hundreds of messages, and each read starts several tools while VMs need the processor. */
const burstMs = { members: 300, messages: 3000, witness: 5000 };
/** Pacemaker's daemons communicate through groups of Corosync. */
const pacemakerMessage = /\bruntime\.services\.cpg\./;
const loggers = ['corosync', 'corosync-qdevice'];
/** Each line of Corosync itself begins with the name of a part, such as `[KNET  ]`. */
const corosyncLine = /^\s*\[/;
/** Limits the delay if we ever miss a change. Each read starts seven tools. */
const engineEveryMs = 15 * 60_000;
/**
 * Each read starts a tool for the links, and one for each poison-pill disk, and all consoles get the new latencies.
 * Fencing reads the disks anew.
 */
const figuresEveryMs = 2 * 60_000;
const retryMs = 1000;

export function watchEngine(runner: Runner, watcher: EngineWatcher): Watch {
  const timers = [
    setInterval(() => watcher.onMembers(), engineEveryMs),
    setInterval(() => watcher.onFigures(), figuresEveryMs),
  ];
  const members = throttleAndDebounce(burstMs.members, () => watcher.onMembers());
  const messages = throttleAndDebounce(burstMs.messages, () => watcher.onMessages());
  // Its first line, a hint how to quit, shows that Corosync answers.
  const tracking = lineByLine(['corosync-cmapctl', '-T', 'runtime.']);
  const runtime = keepFollowing(runner, tracking, (line) =>
    (line !== undefined && pacemakerMessage.test(line) ? messages : members).call(),
  );
  const linksRest = debounce(linksRestPausesMs, () => watcher.onLinks());
  const witness = throttleAndDebounce(burstMs.witness, () => watcher.onWitness(), witnessRestPausesMs);
  const journal = keepFollowing(
    runner,
    ['journalctl', '--follow', '--lines=0', '--output=cat', ...loggers.map((name) => `--identifier=${name}`)],
    (line) => {
      if (line !== undefined && !corosyncLine.test(line)) witness.call();
      if (line?.includes('[KNET') !== true) return;
      watcher.onLinks();
      linksRest.call();
    },
  );
  return {
    stop: () => {
      for (const timer of timers) clearInterval(timer);
      for (const each of [members, messages, linksRest, witness]) each.cancel();
      runtime.stop();
      journal.stop();
    },
  };
}

/**
 * Restarts the tool whenever it ends, for example because Corosync stops. Calls `onLine` without a line when
 * the output ends.
 */
function keepFollowing(runner: Runner, argv: readonly string[], onLine: (line?: string) => void): Watch {
  let stopped = false;
  let timer: NodeJS.Timeout | undefined;
  let follow: Follow | undefined;
  const start = (): void => {
    // While Corosync is down every attempt ends without output. That is not a change.
    let heard = false;
    follow = runner.follow(argv, (line) => {
      heard = true;
      onLine(line);
    });
    void follow.ended.then(() => {
      if (stopped) return;
      if (heard) onLine();
      timer = setTimeout(start, retryMs);
    });
  };
  start();
  return {
    stop: () => {
      stopped = true;
      clearTimeout(timer);
      follow?.stop();
    },
  };
}

/** Acts at once, and again when there have been no calls for a while. */
function throttleAndDebounce(burst: number, act: () => void, pausesMs = restPausesMs): Trigger {
  const both = [throttle(burst, act), debounce(pausesMs, act)];
  return {
    call: () => {
      for (const each of both) each.call();
    },
    cancel: () => {
      for (const each of both) each.cancel();
    },
  };
}
