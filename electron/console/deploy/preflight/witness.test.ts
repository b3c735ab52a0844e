import { expect, it } from 'vitest';
import { judgeDelay, judgeVersion } from './witness.ts';

it.each([
  ['2.4.5', 'error'],
  ['3.0.0', 'error'],
  ['3.0.0-4ubuntu1', 'error'],
  ['1:3.0.0-4', 'error'],
  ['3.0.1-1', 'ok'],
  ['3.0.10', 'ok'],
  ['3.1.0', 'ok'],
])('a witness with qnetd %s is %s', (version, severity) => {
  expect(judgeVersion('w', version)).toMatchObject([{ id: 'witness-version', severity }]);
});

const summary = (usual: number, slowest: number, received = 10) =>
  `10 packets transmitted, ${received} received, 0% packet loss\nrtt min/avg/max/mdev = 0.1/${usual}/${slowest}/0.1 ms\n`;

it.each([
  [summary(0.3, 0.5), 'ok', 'within 1 ms. The limit is 700 ms'],
  [summary(60, 90), 'warning', 'within 90 ms'],
  [summary(1, 2, 8), 'warning', '2 of 10 pings'],
  [summary(750, 800), 'error', 'takes 750 ms'],
  ['10 packets transmitted, 0 received, 100% packet loss\n', 'warning', 'was not measured'],
])('judges the delay to the witness: %#', (text, severity, title) => {
  expect(judgeDelay('n1', 'w', text)).toMatchObject({ severity, title: expect.stringContaining(title) });
});
