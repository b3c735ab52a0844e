import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { WEB_SESSION_TEXT, webProofText } from '../../src/contract/console-api/webLink.ts';
import { createKeys, KEY_LIFETIME, type Keys } from './keys.ts';
import { signed } from './testing/testShell.ts';

const nonce = 'n'.repeat(43);
const idOf = (secret: string) => createHash('sha256').update(secret).digest('base64url');

/** True if a page that knows `secret` is let in. */
function letsIn(keys: Keys, secret: string): boolean {
  const challenge = keys.challenge(idOf(secret), nonce);
  if (challenge === null) return false;
  return challenge.accept(signed(secret, webProofText('page', { page: nonce, server: challenge.nonce })));
}

describe('keys', () => {
  test('have 256 bits and never repeat', () => {
    const keys = createKeys(() => 0);
    const [first, second] = [keys.issue(), keys.issue()];
    expect(Buffer.from(first, 'base64url')).toHaveLength(32);
    expect(first).not.toBe(second);
  });

  test('work once; the session keys derived from them work until the web shell ends', () => {
    const keys = createKeys(() => 0);
    const key = keys.issue();
    const session = signed(key, WEB_SESSION_TEXT);
    expect(letsIn(keys, session)).toBe(false);
    expect(letsIn(keys, key)).toBe(true);
    expect(letsIn(keys, key)).toBe(false);
    expect(letsIn(keys, session)).toBe(true);
    expect(letsIn(keys, session)).toBe(true);
  });

  test('let in only one of two pages that use the same key at once', () => {
    const keys = createKeys(() => 0);
    const key = keys.issue();
    const challenges = [keys.challenge(idOf(key), nonce), keys.challenge(idOf(key), nonce)];
    const accepted = challenges.map((challenge) =>
      challenge?.accept(signed(key, webProofText('page', { page: nonce, server: challenge.nonce }))),
    );
    expect(accepted).toEqual([true, false]);
  });

  test('expire after a minute', () => {
    let now = 0;
    const keys = createKeys(() => now);
    const [first, second] = [keys.issue(), keys.issue()];
    now = KEY_LIFETIME - 1;
    expect(letsIn(keys, first)).toBe(true);
    now = KEY_LIFETIME;
    expect(letsIn(keys, second)).toBe(false);
  });

  test('that were never issued are refused', () => {
    const keys = createKeys(() => 0);
    const key = keys.issue();
    expect(letsIn(keys, '')).toBe(false);
    expect(letsIn(keys, `${key}x`)).toBe(false);
  });

  test('prove the web shell to the page', () => {
    const keys = createKeys(() => 0);
    const key = keys.issue();
    const challenge = keys.challenge(idOf(key), nonce);
    const text = webProofText('server', { page: nonce, server: challenge?.nonce ?? '' });
    expect(challenge?.proof).toBe(signed(key, text));
  });
});
