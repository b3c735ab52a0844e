import { expect, test } from 'vitest';
import { lost, lostFields } from './lost.ts';

test('additions are no loss', () => {
  expect(lost({ a: [1, 2], b: 1 }, { a: [1] })).toEqual([]);
});

test('names each field that is gone, or has another value or type', () => {
  const [now, then] = [
    { a: [{ b: 2 }], c: null },
    { a: [{ b: 1 }, 'x'], c: {} },
  ];
  const types = ['.a.1 was string, and is undefined', '.c was object, and is null'];
  expect(lost(now, then)).toEqual(['.a.0.b was 1, and is 2', ...types]);
  expect(lostFields(now, then)).toEqual(types);
});
