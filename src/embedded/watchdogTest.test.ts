import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { clusterObstacle } from '../contract/cluster/watchdogTest.ts';
import { toErrorInfo } from '../contract/errors.ts';
import { watchdogTest } from '../host/actions/drill/watchdogTest.ts';
import { pauseReport } from '../host/actions/pause/report.ts';
import { migrateVm } from '../host/actions/vms/migrate.ts';
import { powerVms } from '../host/actions/vms/power.ts';
import { runVmcl } from '../host/api/cli/run.ts';
import { readCluster } from '../host/api/sections/cluster.ts';
import { readJournal } from '../host/cluster/history/journal.ts';
import { surveyHost } from '../host/cluster/survey/ownSurvey.ts';
import { uuidOf } from './description.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

describe('the test of a watchdog', () => {
  let site: ThreeHosts;
  let progress: string[];
  const { signal } = new AbortController();
  const begin = (target = 'n3', from = 'n1', cancel = signal) =>
    watchdogTest(site.host(from), target, { signal: cancel, onProgress: (line) => progress.push(line) });
  const test = () => site.outcome(begin());
  const refusal = (target?: string, from?: string) =>
    site.outcome(begin(target, from).then(() => undefined, toErrorInfo));
  const pass = (seconds: number) => site.clock.runUntil(site.clock.elapsed() + seconds * 1000);
  const untilUnfed = () => site.until(async () => progress.some((line) => line.includes('stopped feeding')));
  const kept = async () => (await site.outcome(readCluster(site.host('n3')))).fencing.watchdog.test;
  const history = async () =>
    (await site.outcome(readJournal(site.host('n1')))).events
      .filter(({ kind }) => kind === 'fence-test')
      .map(({ severity, text }) => `${severity}: ${text}`);
  const boots = () => [...site.cluster.hosts.values()].map((host) => host.boots);
  const power = (on: string, action: 'start' | 'force-off', vm: string) =>
    site.outcome(powerVms(site.host(on), { uuids: [uuidOf(vm)], action }, signal));

  beforeEach(async () => {
    site = await ThreeHosts.start();
    progress = [];
  });
  afterEach(() => site.cluster.close());

  it('measures the reset, and keeps the result for this driver only', async () => {
    const result = await test();
    expect(result).toMatchObject({ outcome: 'passed', limitS: 6, identity: 'Embedded watchdog' });
    expect(result.seconds).toBeCloseTo(4.6, 0);
    expect(boots()).toEqual([1, 1, 2]);
    expect(await kept()).toEqual(result);
    expect(await history()).toEqual([
      expect.stringMatching(/^info: The watchdog of n3 .* reset it after 4\.\d s/),
      expect.stringContaining('began a test'),
    ]);
    site.cluster.host('n3').watchdog = { identity: 'iTCO_wdt' };
    expect(await kept()).toBeUndefined();
  });

  it('does not count for another machine with the same disk', async () => {
    await test();
    const host = site.host('n3');
    const identity = async () => ({ ...(await host.machine.identity()), dmiUuid: 'another' });
    const moved = { ...host, machine: Object.create(host.machine, { identity: { value: identity } }) };
    expect((await site.outcome(readCluster(moved))).fencing.watchdog.test).toBeUndefined();
  });

  it.each([
    [9000, 'late', 9, 'did not reset it in time.'],
    [Infinity, 'no-reset', 20, 'did not reset it.'],
  ])(
    'fails if the reset takes %d ms, and passes after a repair',
    async (resetsAfterMs, outcome, seconds, said) => {
      site.cluster.host('n3').watchdog = { resetsAfterMs };
      const result = await test();
      expect(result.outcome).toBe(outcome);
      expect(result.seconds).toBeCloseTo(seconds, 0);
      expect((await history()).filter((line) => line.startsWith('error'))).toEqual([
        expect.stringContaining(said),
      ]);
      await pass(60);
      site.cluster.host('n3').watchdog = {};
      await test();
      expect(await kept()).toMatchObject({ outcome: 'passed' });
    },
  );

  it('is reported by the check on other hosts if it has failed', async () => {
    site.cluster.host('n3').watchdog = { resetsAfterMs: Infinity };
    await test();
    await pass(60);
    const output = new PassThrough();
    const said = text(output);
    const terminal = { input: Readable.from([]), output, error: output };
    await site.outcome(runVmcl(site.host('n1'), ['check', '--verbose'], terminal, () => undefined));
    output.end();
    expect(await said).toMatch(/CRITICAL.*The watchdog of n3 \(Embedded watchdog\) did not reset it/s);
  });

  it('does not take a lost connection for the reset', async () => {
    site.cluster.host('n3').watchdog = { resetsAfterMs: Infinity };
    const result = begin();
    await untilUnfed();
    await pass(3);
    site.cluster.network.closePort('n3', ['n1']);
    site.cluster.network.closePort('n1', ['n3']);
    await pass(30);
    site.cluster.network.mend();
    expect(await site.outcome(result)).toMatchObject({ outcome: 'no-reset' });
    expect(progress.join()).toMatch(/fell silent after 3\.\d s/);
  });

  it.each([
    [4700, undefined],
    [Infinity, 'no-reset'],
  ])('can fail, but not pass, after it was cancelled (%d ms)', async (resetsAfterMs, outcome) => {
    site.cluster.host('n3').watchdog = { resetsAfterMs };
    const cancel = new AbortController();
    const ended = begin('n3', 'n1', cancel.signal).catch(toErrorInfo);
    await untilUnfed();
    cancel.abort();
    expect(await site.outcome(ended)).toMatchObject({ kind: 'cancelled' });
    await pass(60);
    expect(boots()[2]).toBeGreaterThan(1);
    expect((await kept())?.outcome).toBe(outcome);
  });

  it('has its result although the host goes down once more after its boot', async () => {
    const host = site.host('n1');
    const call: typeof host.peers.call = (to, name, ...rest) => {
      if (name === 'watchdog.conclude' && boots()[2] === 2) site.cluster.reset('n3');
      return host.peers.call(to, name, ...rest);
    };
    const measuring = { ...host, peers: { call, warmUp: () => host.peers.warmUp() } };
    const result = watchdogTest(measuring, 'n3', { signal, onProgress: () => undefined });
    expect(await site.outcome(result)).toMatchObject({ outcome: 'passed' });
  });

  it('keeps VMs away from the host until it is back', async () => {
    await power('n2', 'force-off', 'mail');
    site.cluster.host('n2').watchdog = { resetsAfterMs: Infinity };
    const result = begin('n2');
    await untilUnfed();
    expect(JSON.stringify(await power('n2', 'start', 'mail'))).toContain('test of its watchdog');
    const move = migrateVm(
      site.host('n1'),
      { uuid: uuidOf('web'), to: 'n2' },
      { signal, onProgress: () => undefined },
    );
    await expect(site.outcome(move)).rejects.toThrow('web was not migrated to n2');
    expect((await site.outcome(surveyHost(site.host('n2')))).unavailable).toBe('n2 is testing its watchdog.');
    expect((await site.outcome(pauseReport(site.host('n2')))).busyWith).toEqual(['a test of the watchdog']);
    await site.outcome(result);
    await pass(60);
    await power('n2', 'start', 'mail');
    expect([site.runsOn('web'), site.runsOn('mail')]).toEqual(['n1', 'n2']);
  });

  it('never resets two hosts at once', async () => {
    await power('n2', 'force-off', 'mail');
    const both = await site.outcome(Promise.allSettled([begin('n2'), begin('n3')]));
    expect(both.map(({ status }) => status)).toContain('rejected');
    await pass(60);
    expect(await site.outcome(begin('n2'))).toMatchObject({ outcome: 'passed' });
    expect(boots()[0]).toBe(1);
  });

  it('waits for the fencing of a host that is a member again already', async () => {
    const cluster = await site.outcome(readCluster(site.host('n1')));
    expect(clusterObstacle('n3', cluster)).toBeUndefined();
    cluster.fencing.history.unshift({ target: 'n2', action: 'reboot', outcome: 'pending' });
    expect(clusterObstacle('n3', cluster)?.cause).toBe('n2 is being fenced.');
  });

  it('ignores a request that comes late, or after the reset', async () => {
    const { peers } = site.host('n1');
    const options = { timeoutMs: 60_000 };
    const { bootId, at } = await site.outcome(peers.call('n3', 'watchdog.check', {}, options));
    for (const request of [
      { bootId, until: at - 1 },
      { bootId: 'earlier', until: at + 60_000 },
    ])
      await expect(site.outcome(peers.call('n3', 'watchdog.starve', request, options))).rejects.toThrow(
        'cannot be tested',
      );
    await pass(30);
    expect(boots()).toEqual([1, 1, 1]);
  });

  it('refuses with a way forward, and resets nothing', async () => {
    expect(await refusal('n2')).toMatchObject({
      cause: expect.stringContaining('mail'),
      remedy: expect.stringContaining('maintenance'),
    });
    expect((await refusal('n3', 'n3'))?.remedy).toContain('another host');
    expect(await refusal('n9')).toMatchObject({ kind: 'invalid-input' });
    await power('n2', 'force-off', 'mail');
    const { boot } = site.cluster.host('n2');
    if (boot !== undefined) await site.outcome(site.cluster.stopEngine(boot));
    await pass(30);
    expect((await refusal())?.remedy).toBe('Bring back the hosts that are down first.');
    expect((await refusal('n3', 'n2'))?.remedy).toContain('systemctl start pacemaker');
    expect(boots()).toEqual([1, 1, 1]);
  });

  it.each([
    ['n2\n', 4700, 2, 1, 'Nothing was done'],
    ['n3\n', 4700, 0, 2, 'reset it after 4.'],
    ['n3\n', Infinity, 1, 2, 'Turn on the watchdog in its firmware'],
  ])(
    'is a command that must be confirmed: %j, %d ms',
    async (typed, resetsAfterMs, code, bootsAfter, expected) => {
      site.cluster.host('n3').watchdog = { resetsAfterMs };
      const output = new PassThrough();
      const said = text(output);
      const codes: number[] = [];
      const terminal = { input: Readable.from([typed]), output, error: output };
      await site.outcome(
        runVmcl(site.host('n1'), ['test-watchdog', 'n3'], terminal, (one) => codes.push(one)),
      );
      output.end();
      expect(await said).toContain(expected);
      expect([codes, boots()[2]]).toEqual([[code], bootsAfter]);
    },
  );
});
