import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { againstTables, cycles, importsOf } from './structure.ts';

const page = readFileSync('docs/architecture.md', 'utf8');

it('finds a cycle that closes through a type or a dynamic import', () => {
  const imports = [
    ...importsOf('src/a.ts', "import type { B } from './b.ts';"),
    ...importsOf('src/b.ts', "await import('./a.ts');"),
  ];
  expect(cycles(imports)).toEqual(['Files import each other: src/a.ts → src/b.ts → src/a.ts']);
});

it('finds sibling folders that import each other, at any depth and through a third', () => {
  const ring = [
    ['s/a/x/1.ts', 's/b/1.ts'],
    ['s/b/2.ts', 's/c/1.ts'],
    ['s/c/2.ts', 's/a/2.ts'],
  ] as const;
  expect(cycles(ring)).toEqual(['Folders import each other: s/a → s/b → s/c → s/a']);
  expect(cycles(ring.slice(1))).toEqual([]);
});

it.each([
  ['src/ui/a.ts', 'src/host/util/b.ts', 'may not import src/host'],
  ['src/contract/a.ts', 'src/util/b.ts', 'may not import src/util'],
  ['src/host/adapters/linux/a.ts', 'src/host/backup/b.ts', 'backup is above adapters'],
  ['src/host/novel/a.ts', 'src/host/util/b.ts', 'in no layer'],
  ['src/novel/a.ts', 'src/util/b.ts', 'in no folder'],
])('%s may not import %s', (from, to, why) => {
  expect(againstTables([[from, to]], page)).toEqual([expect.stringContaining(why)]);
});
