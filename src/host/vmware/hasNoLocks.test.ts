import { expect, it } from 'vitest';
import { hasNoLocks } from './keptFiles.ts';

it.each([
  ['disk.locking = "FALSE"', 'utf8', true],
  ['\ufeffDisk.Locking = "no"\r\n', 'utf16le', true],
  ['disk.locking = "unheard of"', 'utf8', true],
  ['disk.locking = "FALSE"\ndisk.locking = "TRUE"', 'utf8', false],
  ['memSize = "64"', 'utf8', false],
] as const)('%j in %s takes the locks away: %s', (text, encoding, expected) =>
  expect(hasNoLocks(Buffer.from(text, encoding))).toBe(expected),
);
