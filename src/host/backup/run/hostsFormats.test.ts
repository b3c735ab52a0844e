import { expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { allHostsKnowFormat2 } from './hostsFormats.ts';

const refusal = (kind) => () => Promise.reject(new MinimeError({ kind, message: 'No.' }));
const current = async () => ({ manifest: 2 });

const hostAmong = (others) => ({
  config: async () => ({ clusterId: 'c', nodeName: 'n1', dispatch: { hosts: { n1: {}, ...others } } }),
  peers: { call: (name) => others[name]() },
});

it.each([
  ['there is no other host', {}, true],
  ['all hosts know it', { n2: current, n3: current }, true],
  ['a host has an earlier release', { n2: current, n3: refusal('unsupported') }, false],
  ['a host does not answer', { n2: refusal('unreachable'), n3: current }, false],
])('tells whether format 2 may be written if %s', async (_case, others, may) => {
  expect(await allHostsKnowFormat2(hostAmong(others))).toBe(may);
});
