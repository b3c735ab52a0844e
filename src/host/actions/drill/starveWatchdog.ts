import type { WatchdogTest } from '../../../contract/cluster/clusterState.ts';
import {
  clusterObstacle,
  hostObstacle,
  notTestable,
  watchdogTestTimes,
  watchdogVerdict,
} from '../../../contract/cluster/watchdogTest.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallParams, DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { newEventId } from '../../cluster/history/journal.ts';
import { allTold, noteEvent, noteOnce } from '../../cluster/history/note.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { readPause } from '../../cluster/run-files/pause.ts';
import {
  type BegunTest,
  forgetRunningTest,
  noteRunningTest,
  readWatchdogTests,
  runningWatchdogTest,
  setupOf,
  writeWatchdogTests,
} from '../../cluster/run-files/watchdogTest.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { vmWork } from '../../protection/trials/urgentWork.ts';

/*
 * The part of the host whose watchdog is tested; `watchdogTest.ts` has that of the host that measures.
 *
 * The host is reset either way: by its watchdog, or by SBD once that continues. Only the time tells the two
 * apart. So the host stores that it has outlived the limit, and no lost connection can then pass for a reset.
 */

/** The host has this long to run its checks, and to flush its system disk. */
const prepareMs = 180_000;
/** A start that had just passed the gate shows in the hypervisor after this time. */
const settleMs = 2000;
/** SBD continues this long after the test has given up, so that the result is stored first. */
const storeS = 3;
/** If the host still runs this long after that, SBD has gone back to feeding the watchdog. */
const rebootS = 30;

/** Rejects with `conflict` if this host must not be reset now. Changes nothing. */
export async function checkWatchdogTest(host: Host): Promise<DispatchCallResult<'watchdog.check'>> {
  const [self, state] = await Promise.all([nodeNameOf(host), host.engine.state({ fresh: true })]);
  const { watchdog } = state.fencing;
  const obstacle = clusterObstacle(self, state) ?? hostObstacle(self, watchdog, await vmsRunningHere(host));
  if (obstacle !== undefined) throw new MinimeError(obstacle);
  const refusal = (cause: string, remedy: string): MinimeError =>
    new MinimeError(notTestable(self, cause, remedy));
  if (state.inMaintenance === true)
    throw refusal(
      'Pacemaker is in maintenance mode, and would not handle the reset.',
      'End that mode first.',
    );
  if ((await readPause(host)) !== undefined)
    throw refusal('High availability is paused.', 'Resume it first.');
  const work = await vmWork(host);
  if (work !== undefined) throw refusal(`${self} is busy: ${work}.`, 'Try again when that is over.');
  const { timeoutS } = await setupOf(host, watchdog);
  return { bootId: (await host.machine.identity()).bootId, at: host.clock.now(), timeoutS };
}

async function vmsRunningHere(host: Host): Promise<string[]> {
  const [vms, processes] = await Promise.all([host.hypervisor.vms(), host.hypervisor.processes()]);
  const uuids = new Set([
    ...vms.filter(({ state }) => isActive(state)).map(({ uuid }) => uuid),
    ...processes,
  ]);
  return [...uuids].map((uuid) => vms.find((vm) => vm.uuid === uuid)?.name ?? uuid);
}

export async function watchdogPulse(host: Host): Promise<DispatchCallResult<'watchdog.pulse'>> {
  const [{ bootId }, test, shutsDown] = await Promise.all([
    host.machine.identity(),
    runningWatchdogTest(host),
    hasFlag(host, 'shutting-down'),
  ]);
  const since = test?.unfedSince;
  return {
    bootId,
    isGoingDown: test !== undefined || shutsDown,
    unfedS: since === undefined ? undefined : Math.max(0, host.clock.now() - since) / 1000,
  };
}

/** Stops feeding the watchdog. Resolves only if no reset comes. Rejects like `checkWatchdogTest` before that. */
export function starveWatchdog(host: Host, request: DispatchCallParams<'watchdog.starve'>): Promise<void> {
  const work = async (): Promise<void> => {
    await mustBeInTime(host, request);
    const begun = await begin(host, request).catch(async (error: unknown) => {
      await forgetRunningTest(host);
      throw error;
    });
    await outlive(host, begun);
  };
  return host.exclusively('watchdog-test', work, 0);
}

/** A request that arrives late or twice must not reset the host, since nobody would measure that. */
async function mustBeInTime(host: Host, { bootId, until }: { bootId: string; until: number }): Promise<void> {
  const isSameBoot = bootId === (await host.machine.identity()).bootId;
  if (isSameBoot && host.clock.now() <= until && (await runningWatchdogTest(host)) === undefined) return;
  const cause = 'The request came too late, or another test has not ended.';
  throw new MinimeError(notTestable(await nodeNameOf(host), cause, 'Try again in a few minutes.'));
}

async function begin(host: Host, { bootId, by }: DispatchCallParams<'watchdog.starve'>): Promise<BegunTest> {
  const self = await nodeNameOf(host);
  // The note comes before the checks. So of a test and a start, or of two tests, at least one sees the other.
  await noteRunningTest(host, { bootId, until: host.clock.now() + prepareMs });
  await host.clock.sleep(settleMs);
  await mustGoDownAlone(host, self);
  await checkWatchdogTest(host);

  const setup = await setupOf(host, (await host.engine.state()).fencing.watchdog);
  const begun = { id: newEventId(), bootId, setup, by };
  await writeWatchdogTests(host, { ...(await readWatchdogTests(host)), begun });
  const text = `An admin began a test of the watchdog of ${self}, which resets that host.`;
  await noteEvent(host, { kind: 'fence-test', severity: 'info', host: self, text, by });
  await allTold(host);
  host.log.warn({ by }, "stopping SBD at an admin's request, so that the watchdog resets this host");
  await host.machine.starveWatchdog(watchdogTestTimes(setup.timeoutS).patienceS + storeS);
  return begun;
}

/** Each of two hosts that go down together would count on the vote of the other. */
async function mustGoDownAlone(host: Host, self: string): Promise<void> {
  const others = (await onlineMembers(host.engine)).filter((name) => name !== self);
  const ask = async (other: string): Promise<void> => {
    const { isGoingDown } = await host.peers
      .call(other, 'watchdog.pulse', {}, { timeoutMs: 20_000 })
      .catch((error: unknown) => {
        const { message, remedy = `Try again when ${other} answers.` } = toErrorInfo(error);
        throw new MinimeError(notTestable(self, message, remedy));
      });
    if (!isGoingDown) return;
    const cause = `${other} is being tested, or shuts down.`;
    throw new MinimeError(notTestable(self, cause, `Wait until ${other} is back in the cluster.`));
  };
  await Promise.all(others.map(ask));
}

async function outlive(host: Host, begun: BegunTest): Promise<void> {
  const { clock } = host;
  const { limitS, patienceS } = watchdogTestTimes(begun.setup.timeoutS);
  const [unfedSince, start] = [clock.now(), clock.elapsed()];
  const until = unfedSince + (patienceS + storeS + rebootS) * 1000;
  await noteRunningTest(host, { bootId: begun.bootId, until, unfedSince });
  const sleepUntil = (seconds: number): Promise<void> =>
    clock.sleep(Math.max(0, start + seconds * 1000 - clock.elapsed()));
  await sleepUntil(limitS);
  await storeResult(host, begun, limitS);
  await sleepUntil(patienceS);
  await noteResult(host, begun, await storeResult(host, begun, patienceS));
}

/** Judges the test that began in the boot `bootId`. Safe to repeat. */
export async function concludeWatchdogTest(
  host: Host,
  { bootId, heardS }: DispatchCallParams<'watchdog.conclude'>,
): Promise<WatchdogTest> {
  const [tests, now, self] = await Promise.all([
    readWatchdogTests(host),
    host.machine.identity(),
    nodeNameOf(host),
  ]);
  const noResult = (cause: string): MinimeError =>
    new MinimeError({
      kind: 'conflict',
      message: `The test of the watchdog of ${self} has no result.`,
      cause,
      remedy: `Check the network between the hosts and the journal of ${self}, then repeat the test.`,
    });
  if (tests?.begun.bootId !== bootId) throw noResult(`${self} went down before the test began.`);
  const { begun, last } = tests;
  const aliveS = Math.max(heardS, last?.id === begun.id ? last.result.seconds : 0);
  if (aliveS < watchdogTestTimes(begun.setup.timeoutS).limitS) {
    if (now.bootId === bootId) throw noResult(`${self} has not been reset.`);
    // SBD feeds the watchdog every second, so one that resets this early would do so all the time.
    if (aliveS < 1) throw noResult(`${self} fell silent at once, so the time could not be measured.`);
  }
  const result = await storeResult(host, begun, aliveS);
  await noteResult(host, begun, result);
  return result;
}

/** `aliveS`: how long the host is known to have run after SBD was stopped. */
async function storeResult(host: Host, begun: BegunTest, aliveS: number): Promise<WatchdogTest> {
  const { id, setup } = begun;
  const { limitS, patienceS } = watchdogTestTimes(setup.timeoutS);
  const failure = aliveS < patienceS ? 'late' : 'no-reset';
  const result: WatchdogTest = {
    at: Math.floor(host.clock.now()),
    outcome: aliveS < limitS ? 'passed' : failure,
    seconds: Math.min(Math.floor(aliveS * 10) / 10, patienceS),
    limitS,
    identity: setup.identity,
  };
  await writeWatchdogTests(host, { begun, last: { id, setup, result } });
  return result;
}

async function noteResult(host: Host, { id, by }: BegunTest, result: WatchdogTest): Promise<void> {
  const self = await nodeNameOf(host);
  const { title: text, cause } = watchdogVerdict(self, result);
  const severity = result.outcome === 'passed' ? 'info' : 'error';
  const details = cause === undefined ? undefined : [cause];
  await noteOnce(
    host,
    { kind: 'fence-test', severity, host: self, text, details, by },
    { id, at: result.at },
  );
  await allTold(host);
}
