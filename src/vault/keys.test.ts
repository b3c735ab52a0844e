import { createHmac } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { keysForHosts, keysOfPeriod, newSheetKey, typedSheetKey } from './keys.ts';
import { recoverySheetOf } from './sheet.ts';

const key = newSheetKey();

test('the key may be typed in groups and in lower case, and each wrong character is found', () => {
  expect(typedSheetKey(` ${key.toLowerCase().replace(/.{5}/g, '$& ')}\r\n`)).toBe(key);
  for (let at = 0; at < key.length; at++)
    expect(() => typedSheetKey(key.slice(0, at) + (key[at] === 'Q' ? 'P' : 'Q') + key.slice(at + 1))).toThrow(
      'mistyped',
    );
});

test('the whole sheet may be pasted, also from a word processor', () => {
  expect(
    typedSheetKey(
      `\uFEFF${recoverySheetOf('https://s3.example/b', key).replaceAll('-', '\u2011').replaceAll('\n', '\r\n')}`,
    ),
  ).toBe(key);
});

test('the keys of hosts open each earlier period, and hold nothing of a later one', async () => {
  const property = fc.property(
    fc.integer({ min: 1, max: 2 ** 42 }),
    fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 2 ** 42 })),
    async (period, later) => {
      const [old, present] = [await keysForHosts(key, period), await keysForHosts(key, period + later)];
      expect(keysOfPeriod(present, period)).toEqual(keysOfPeriod(old));
      expect(() => keysOfPeriod(old, present.period)).toThrow('newer keys');
      // No node on the way down to the later period is among the old ones.
      let node = Buffer.from(key);
      for (const bit of present.period.toString(2).padStart(44, '0')) {
        node = createHmac('sha256', node).update(bit).digest();
        expect(old.nodes).not.toContain(node.toString('hex'));
      }
      expect(present.nodes.at(-1)).toBe(node.toString('hex'));
    },
  );
  await fc.assert(property, { numRuns: 30 });
});

test('keys that are asked for again belong to their own vault and period', async () => {
  const [one, other] = [await keysForHosts(key, 5), await keysForHosts(newSheetKey(), 5)];
  const readingKeys = () =>
    [one, other].flatMap((keys) => [4, 5].map((period) => keysOfPeriod(keys, period).reading));
  const first = readingKeys();
  expect(new Set(first).size).toBe(4);
  expect(readingKeys()).toEqual(first);
});

const body = key.slice(16);

test.each([
  ['without its prefix', body],
  ['from the 1 on', `1${body}`],
  ['without the 1', `AGE-SECRET-KEY-${body}`],
  ['with spaces in the prefix, and an l for its 1', `age secret key l${body}`],
  ['in groups with hyphens', key.slice(0, 16) + body.replace(/.{4}/g, '$&-')],
  ['quoted and wrapped', `> "${key.replace(/.{30}/g, '$&\n> ')}".`],
  ['with O, B and I', key.slice(0, 16) + body.replaceAll('0', 'O').replaceAll('8', 'B').replaceAll('L', 'I')],
  ['with Cyrillic letters', key.replaceAll('A', '\u0410').replaceAll('E', '\u0415')],
])('the key may be copied from paper %s', (_how, typed) => {
  expect(typedSheetKey(typed)).toBe(key);
});

test('the refusal of a key says where to look', () => {
  const causeOf = (typed: string) => {
    try {
      return typedSheetKey(key.slice(0, 16) + typed);
    } catch (error) {
      return error.info.cause;
    }
  };
  expect(causeOf(body.slice(0, 9) + (body[9] === 'Q' ? 'P' : 'Q') + body.slice(10))).toContain(
    'Character 10 ',
  );
  expect(causeOf(body.replace(/(.)(?!\1)(.)/, '$2$1'))).toContain('swapped');
  expect(causeOf(body.slice(0, -1))).toContain('57 characters');
});
