import { existsSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { inOrderOfUrgency } from './choose.ts';
import { busySteps, longSuites, timedSteps } from './suites.ts';

const suites = longSuites(1);

test('every test with hosts or a browser is in exactly one suite', () => {
  const files = readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.(lab|e2e)\.test\.ts$/.test(file))
    .map((file) => `test/${file.replaceAll('\\', '/')}`);
  const listed = [...busySteps, ...timedSteps, ...suites]
    .flatMap(({ runs }) => runs)
    .flatMap((run) => ('project' in run && ['lab', 'e2e'].includes(run.project) ? (run.files ?? []) : []));
  expect(listed.toSorted()).toEqual(files.toSorted());
});

test('suites guard only folders that exist', () => {
  expect(suites.flatMap(({ guards }) => guards).filter((path) => !existsSync(path))).toEqual([]);
});

const order = (changed: string[], turn: number) =>
  inOrderOfUrgency(suites, changed, turn).map(({ name }) => name);

test('CI begins with the suites that guard a changed file, and with those whose own file changed', () => {
  expect(order(['src/ui/main.tsx'], 5)[0]).toBe('screens');
  expect(order(['test/lab/outages.lab.test.ts'], 5)[0]).toBe('outages');
  expect(order(['src/uix/main.tsx'], 0)).toEqual(suites.map(({ name }) => name));
});

test('every suite comes first in its turn', () => {
  const firsts = suites.map((_, turn) => order([], turn)[0]);
  expect(new Set(firsts).size).toBe(suites.length);
});
