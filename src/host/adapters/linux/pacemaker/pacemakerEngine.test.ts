import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import type { Watch } from '../../../ports/watch.ts';
import { lineByLine } from '../runner/lineByLine.ts';
import { PacemakerEngine } from './pacemakerEngine.ts';

const fixture = (name: string): string => readFileSync(new URL(`fixtures/${name}`, import.meta.url), 'utf8');
const answers: [prefix: string, answer: string][] = [
  ['corosync-cmapctl -m stats', fixture('cmap-stats.txt')],
  ['corosync-cmapctl', fixture('cmap.txt')],
  ['corosync-quorumtool', fixture('quorumtool.txt')],
  ['cibadmin', '<cib validate-with="pacemaker-3.9"><configuration></configuration></cib>'],
  ['env CIB_file', fixture('crm-mon.xml')],
  ['stonith_admin', fixture('fenced.xml')],
];

let folder: string;
let started: string[];
/** Answers of one test, which come before the usual ones. */
let special: typeof answers;
/** The listeners of the tools that run until they are stopped. */
const tracking = lineByLine(['corosync-cmapctl', '-T', 'runtime.']).join(' ');
let following: Map<string, (line: string) => void>;
let engine: PacemakerEngine;
let watches: Watch[];

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
  folder = mkdtempSync(join(tmpdir(), 'minime-engine-'));
  const corosyncConf = join(folder, 'corosync.conf');
  writeFileSync(corosyncConf, 'totem {\n  version: 2\n}\n');
  started = [];
  special = [];
  following = new Map();
  watches = [];
  const run = (argv: readonly string[]): Promise<RunResult> => {
    const line = argv.join(' ');
    started.push(line);
    const stdout = [...special, ...answers].find(([prefix]) => line.startsWith(prefix))?.[1] ?? '';
    return Promise.resolve({ code: 0, stdout, stderr: '' });
  };
  const runner: Runner = {
    run,
    must: async (argv) => (await run(argv)).stdout,
    follow: (argv, onLine) => {
      const tool = argv.join(' ');
      following.set(tool, onLine);
      return { ended: new Promise(() => undefined), stop: () => void following.delete(tool) };
    },
  };
  engine = new PacemakerEngine({
    runner,
    fencingMethod: () => Promise.resolve('sbd-disk'),
    eventsPath: join(folder, 'events.log'),
    corosyncConf,
  });
});

afterEach(() => {
  for (const watch of watches) watch.stop();
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

const watch = (onChange: () => void = () => undefined): Watch => {
  const watching = engine.watch(onChange);
  watches.push(watching);
  return watching;
};

const toolsFor = async (work: () => Promise<unknown>): Promise<number> => {
  const before = started.length;
  await work();
  return started.length - before;
};

it('starts no tool again while a watch reports no change', async () => {
  watch();
  expect(await toolsFor(() => engine.state())).toBeGreaterThan(0);
  expect(await toolsFor(() => engine.state())).toBe(0);
  expect(await toolsFor(() => engine.documents('policy'))).toBe(0);
  expect(await toolsFor(() => engine.state({ fresh: true }))).toBeGreaterThan(0);
});

it('keeps what it knows for the second of two watchers when the first one stops', async () => {
  const first = watch();
  watch();
  await engine.state();
  first.stop();
  first.stop();
  expect(following.size).toBe(2);
  expect(await toolsFor(() => engine.state())).toBe(0);
});

it('starts few tools while nothing happens in the cluster', async () => {
  watch(() => void engine.state());
  await engine.state();
  const minutes = 10;
  const tools = await toolsFor(() => vi.advanceTimersByTimeAsync(minutes * 60_000));
  expect(tools / minutes).toBeLessThan(3);
});

it('searches the journal again only when a link has changed, or for an earlier time', async () => {
  const searches = async (since: number) => {
    await engine.happened(since);
    return started.filter((line) => line.startsWith('journalctl')).length;
  };
  expect([await searches(5000), await searches(5000)]).toEqual([1, 2]);
  watch();
  expect([await searches(5000), await searches(5000), await searches(6000)]).toEqual([3, 3, 3]);
  const log = [...following].find(([tool]) => tool.startsWith('journalctl'))?.[1];
  log?.('  [KNET  ] link: host: 2 link: 1 is down');
  expect([await searches(6000), await searches(6000), await searches(5000)]).toEqual([4, 4, 5]);
});

it('asks only Pacemaker again after a message between its daemons', async () => {
  watch();
  await engine.state();
  const heard = following.get(tracking);
  heard?.('modify> runtime.services.cpg.5.rx');
  const before = started.length;
  await engine.state();
  expect(started.slice(before).map((line) => line.split(' ')[0])).toEqual(['cibadmin']);
  heard?.('modify> runtime.members.2.status');
  expect(await toolsFor(() => engine.state())).toBeGreaterThan(4);
});

it('reports a message between the hosts at once, and again when the daemons have acted on it', async () => {
  const told: number[] = [];
  let at = 0;
  watch(() => told.push(at));
  following.get(tracking)?.('modify> runtime.services.cpg.5.rx');
  expect(told).toEqual([0]);
  for (at = 500; at <= 12_000; at += 500) await vi.advanceTimersByTimeAsync(500);
  expect(told).toEqual([0, 1000, 10_000]);
});

it('looks at the links again after a change, twice: Corosync shows it late if the host stood still', async () => {
  const told: number[] = [];
  let at = 0;
  watch(() => told.push(at));
  const log = [...following].find(([tool]) => tool.startsWith('journalctl'))?.[1];
  log?.('  [KNET  ] link: host: 2 link: 1 is down');
  for (at = 500; at <= 12_000; at += 500) await vi.advanceTimersByTimeAsync(500);
  expect(told).toEqual([0, 2000, 4000]);
});

it.each([
  ['waits for it', '1', ['--confirm', 'quorum.cancel_wait_for_all', '--confirm']],
  ['does not wait for it', '0', ['--confirm']],
])('confirms that a host is off last of all if Corosync %s', async (_, status, expected) => {
  const cmap = fixture('cmap.txt').replace(
    'members.2.status (str) = joined',
    'members.2.status (str) = left',
  );
  special = [
    ['corosync-cmapctl -m stats', ''],
    ['corosync-cmapctl', `${cmap}runtime.votequorum.wait_for_all_status (u8) = ${status}\n`],
    ['corosync-quorumtool', fixture('quorumtool.txt').replace('Yes', 'No')],
  ];
  await engine.confirmFenced('n2');
  expect(started.flatMap((line) => line.match(/--confirm|quorum\.cancel_wait_for_all/) ?? [])).toEqual(
    expected,
  );
});
