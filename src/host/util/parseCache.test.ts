import { expect, it } from 'vitest';
import { ParseCache } from './parseCache.ts';

it('makes the same of the same text only once', () => {
  const made: string[] = [];
  const remembered = new ParseCache<{ text: string }>();
  const read = (text: string): { text: string } =>
    remembered.of(text, () => {
      made.push(text);
      return { text };
    });
  expect([read('a'), read('b'), read('a')]).toEqual([{ text: 'a' }, { text: 'b' }, { text: 'a' }]);
  expect(made).toEqual(['a', 'b']);
});

it('lets no caller change what the others get', () => {
  const remembered = new ParseCache<{ vms: string[]; bytes: Buffer }>();
  const found = remembered.of('a', () => ({ vms: ['db'], bytes: Buffer.from('1') }));
  expect(() => found.vms.push('web')).toThrow(TypeError);
});

it('keeps neither long texts nor too many', () => {
  let made = 0;
  const remembered = new ParseCache<number>();
  const read = (text: string): number => remembered.of(text, () => ++made);
  const long = 'x'.repeat(100_000);
  expect([read(long), read(long)]).toEqual([1, 2]);
  for (let index = 0; index < 100; index++) read(`${index} ${'x'.repeat(50_000)}`);
  const before = made;
  read(`0 ${'x'.repeat(50_000)}`);
  expect(made).toBe(before + 1);
});

it('keeps no large results of short texts', () => {
  let made = 0;
  const remembered = new ParseCache<{ bytes: Buffer }>();
  const read = (text: string, size: number): void => {
    remembered.of(text, () => ({ bytes: Buffer.alloc(size, ++made) }));
  };
  for (const text of ['a', 'a']) read(text, 1_500_000);
  expect(made).toBe(1);
  for (const text of ['b', 'a']) read(text, 1_500_000);
  expect(made).toBe(3);
  for (const text of ['c', 'c']) read(text, 3_000_000);
  expect(made).toBe(5);
});
