import { describe, expect, it } from 'vitest';
import { lineOf, textIn } from './serialCable.ts';
import { heardIn, type View } from './view.ts';

describe('a heartbeat', () => {
  const text = JSON.stringify({ at: 1, vms: 2 });
  const stateOf = (seen: View['hosts'][string], now = 10_000) =>
    heardIn({ via: 'storage', place: '/srv/vms', self: 'n1', at: 10_000, hosts: { n2: seen } }, now)[0]
      ?.state;

  it.each<[string, string, View['hosts'][string], number?]>([
    ['beating', 'it has just changed', { since: 9000, hasMoved: true, text }],
    ['stopped', 'it was seen unchanged for four seconds', { since: 6000, hasMoved: true, text }],
    ['unreadable', 'the listener has only just begun to look', { since: 9000, hasMoved: false, text }],
    ['unreadable', 'the listener itself hangs', { since: 1000, hasMoved: true, text }, 13_500],
    ['unreadable', 'the storage fails', { problem: 'Input/output error.' }],
    ['unreadable', 'it is not understood', { since: 1000, hasMoved: true, text: '{"v":2}' }],
    ['missing', 'there is none', { since: 1000, hasMoved: false, text: '' }],
  ])('is %s if %s', (state, _, seen, now) => {
    expect(stateOf(seen, now)).toBe(state);
  });
});

it('a line on a cable counts only if the other end has signed it for this cluster', () => {
  const signer = { clusterId: 'c', key: Buffer.alloc(32, 1) };
  const line = lineOf(signer, 'n2', { at: 1, vms: 2 }).trim();
  expect(textIn(signer, 'n2', line)).toBe('{"at":1,"vms":2}');
  expect(textIn(signer, 'n1', line)).toBeUndefined();
  expect(textIn({ ...signer, clusterId: 'd' }, 'n2', line)).toBeUndefined();
  expect(textIn(signer, 'n2', line.replace('"vms":2', '"vms":0'))).toBeUndefined();
  expect(textIn(signer, 'n2', 'login:')).toBeUndefined();
});
