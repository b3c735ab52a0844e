import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { seedOfFolder } from './case/seedOfFolder.ts';

function seedOf(files: Record<string, string>): number {
  const folder = mkdtempSync(join(tmpdir(), 'minime-seed-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'host'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, 'host', name), text);
  return seedOfFolder(folder);
}

it('each change of the source gives a new seed, and each checkout of it the same', () => {
  const seed = seedOf({ 'a.ts': '1', 'b.ts': '2' });
  expect(seedOf({ 'b.ts': '2', 'a.ts': '1', '.DS_Store': 'x' })).toBe(seed);
  expect(seedOf({ 'a.ts': '1', 'b.ts': '3' })).not.toBe(seed);
  expect(seedOf({ 'a.ts': '1', 'c.ts': '2' })).not.toBe(seed);
});
