import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import {
  inOrderOfUrgency,
  isGuarding,
  minutesForTurn,
  minutesOf,
  planned,
  suitesOfTurn,
  turns,
} from './choose.ts';
import { lengthyTests } from './lengthy.ts';
import { longSuites } from './longSuites.ts';
import { busySteps, quickSteps, stepsNamedBy, timedSteps } from './steps.ts';
import type { Run } from './suites.ts';

const suites = longSuites(1);

const isAgainOnWindows = (run: Run) => 'env' in run && run.env?.MINIME_ON_WINDOWS === '1';

test('each test of the embedded cluster also runs on Windows', () => {
  const files = readdirSync('test/e2e').flatMap((name) =>
    name.startsWith('embedded-') ? `test/e2e/${name}` : [],
  );
  const again = longSuites(0)
    .flatMap(({ runs }) => runs)
    .find(isAgainOnWindows);
  expect(again).toMatchObject({ files: expect.arrayContaining(files) });
});

test('every test with hosts or a browser is in exactly one suite', () => {
  const files = readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.(lab|e2e)\.test\.ts$/.test(file))
    .map((file) => `test/${file.replaceAll('\\', '/')}`);
  const listed = [...busySteps, ...timedSteps, ...suites]
    .flatMap(({ runs }) => runs)
    .filter((run) => !isAgainOnWindows(run))
    .flatMap((run) => ('project' in run && ['lab', 'e2e'].includes(run.project) ? (run.files ?? []) : []));
  expect(listed.toSorted()).toEqual(files.toSorted());
});

test('npm test needs nothing, and with the rest it makes test:all', () => {
  expect(quickSteps.flatMap(({ needs }) => needs)).toEqual([]);
  const all = [...quickSteps, ...busySteps, ...timedSteps].map(({ name }) => name);
  expect(stepsNamedBy([], true)).toEqual(all);
  expect([...stepsNamedBy([], false), ...stepsNamedBy(['rest'], true)]).toEqual(all);
  const ofEarlierReleases = stepsNamedBy(['static', 'logic', 'system', 'browser', 'hosts'], false);
  expect([...ofEarlierReleases, 'disasters'].sort()).toEqual(all.sort());
});

test('the docs give the number of runs in which CI reaches every suite', () => {
  expect(readFileSync('docs/testing.md', 'utf8')).toContain(`${turns} runs in a row`);
  expect(readFileSync('.ci/run', 'utf8')).toContain(`$((${minutesForTurn} * 60))`);
});

test('each file that npm test leaves to test:all exists', () => {
  expect(lengthyTests.filter((file) => !file.includes('*') && !existsSync(file))).toEqual([]);
});

test('suites guard only folders that exist', () => {
  expect(suites.flatMap(({ guards }) => guards).filter((path) => !existsSync(path))).toEqual([]);
});

test('every folder of the product is guarded by a suite', () => {
  const unguarded = ['bin', 'electron', 'packaging', 'resources', 'src']
    .flatMap((top) => readdirSync(top, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name).replaceAll('\\', '/'))
    .filter((file) => !/\.test\.|\/testing\//.test(file) && !suites.some((suite) => isGuarding(suite, file)));
  expect([...new Set(unguarded.map(dirname))]).toEqual([]);
});

const everything = suites.flatMap(({ guards }) => guards);
const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

test.each([1, 2, 3, 10, 30])(
  'runs that are %i commits apart reach every suite in one rotation, and in time',
  (step) => {
    for (const changed of [[], ['src/host/failover/kvm/x.ts'], everything]) {
      const runs = range(turns).map((run) =>
        planned(inOrderOfUrgency(suites, changed, 1000 + run * step), minutesForTurn * 60),
      );
      expect(new Set(runs.flat()).size).toBe(suites.length);
      // A suite that is longer than a turn has its turn to itself.
      expect(runs.filter((run) => run.length > 1 && minutesOf(run) > minutesForTurn)).toEqual([]);
    }
  },
);

test('with no time left, one suite runs all the same, and each gets that place', () => {
  const runs = range(turns * suites.length).map((turn) => planned(inOrderOfUrgency(suites, [], turn), 0));
  expect(runs.filter((run) => run.length !== 1)).toEqual([]);
  expect(new Set(runs.flat()).size).toBe(suites.length);
});

test.each([
  ['src/ui/main.tsx', 'screens'],
  ['test/lab/outages.lab.test.ts', 'outages'],
])('after a change of %s, only those whose turn it is come before %s', (file, name) => {
  for (const turn of range(turns)) {
    const order = inOrderOfUrgency(suites, [file], turn).map((suite) => suite.name);
    expect(order.slice(0, suitesOfTurn(suites, turn).length + 1)).toContain(name);
  }
});

test('a guard does not cover a folder whose name only begins with it', () => {
  expect(suites.filter((suite) => isGuarding(suite, 'src/uix/main.tsx'))).toEqual([]);
});
