import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { summaryOf } from './summary.ts';

const fine = { passed: 7, failed: 0, skipped: 0, failures: [], slowest: [] };
const leftOut = [
  { name: 'system', lack: 'root on Debian' },
  { name: 'browser', lack: 'Chromium' },
  { name: 'hosts', lack: 'root on Debian' },
];

test('a machine that cannot run everything passes, and one line says what is left out', () => {
  expect(summaryOf([fine, fine], leftOut, false)).toEqual({
    lines: [
      'Left out: system, hosts need root on Debian; browser needs Chromium.',
      '14 passed, 0 failed, 3 skipped',
    ],
    hasPassed: true,
  });
});

test('in CI, a suite that is left out or a test that is skipped is a failure', () => {
  expect(summaryOf([fine], leftOut, true).hasPassed).toBe(false);
  const { lines, hasPassed } = summaryOf([{ ...fine, skipped: 1 }], [], true);
  expect([lines.at(-1), hasPassed]).toEqual(['7 passed, 1 failed, 0 skipped', false]);
});

test('CI passes without a program that Debian does not have, and names the suite as skipped', () => {
  const excused = { name: 'newcomer', lack: 'Node 26', isExcused: true };
  expect(summaryOf([fine], [excused], true)).toEqual({
    lines: ['Left out: newcomer needs Node 26.', '7 passed, 0 failed, 1 skipped'],
    hasPassed: true,
  });
  expect(summaryOf([fine], [excused, ...leftOut], true).lines.at(-1)).toBe('7 passed, 3 failed, 1 skipped');
});

test('the last line includes what an earlier run has passed and skipped', () => {
  expect(summaryOf([fine], [], true, { passed: 3, skipped: 1 })).toEqual({
    lines: ['10 passed, 0 failed, 1 skipped'],
    hasPassed: true,
  });
});

test('a long suite that is asked for by name fails if it cannot run', () => {
  const { status, stderr } = spawnSync(
    process.execPath,
    ['--import', 'tsx', 'scripts/test/full.ts', 'newcomer', '--plan'],
    {
      env: { ...process.env, MINIME_LTS_NODE: 'no such file' },
      encoding: 'utf8',
    },
  );
  expect(stderr).toContain('The suite newcomer needs ');
  expect(status).toBe(1);
});

test('a failure fails the run, and is named again at the end', () => {
  expect(summaryOf([{ ...fine, failed: 1, failures: ['logic: a.test.ts\nwrong'] }], [], false)).toEqual({
    lines: ['failed: logic: a.test.ts wrong', '7 passed, 1 failed, 0 skipped'],
    hasPassed: false,
  });
});
