import { expect, it } from 'vitest';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { withUnfollowed } from './unfollowed.ts';

const line = { place: '/etc/ssh/ssh_config, line 42', why: 'it has its own list', shown: 'on-failure' };

it.each([
  ['auth-failed', 'cause'],
  ['host-key-changed', 'details'],
  ['unreachable', 'details'],
])('puts the lines of the distribution that it does not follow, for %s, into the %s', (kind, field) => {
  const { info } = withUnfollowed(new MinimeError({ kind, message: 'No.' }), { unfollowed: [line] });
  expect(info).toEqual({ kind, message: 'No.', [field]: expect.stringContaining('line 42') });
});
