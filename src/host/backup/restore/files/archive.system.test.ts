import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { beforeEach, expect, it } from 'vitest';
import { packed } from './archive.ts';
import { bytesOf, textOf } from './byteNames.ts';
import { passesFor } from './exclusions.ts';

/* With the tar of this machine, called as libguestfs calls its own. */

let folder: string;
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'minime-archive-'));
  return () => fs.rmSync(folder, { recursive: true });
});

const tar = (args: string[], input?: Buffer): Buffer =>
  execFileSync('tar', args, { env: { ...process.env, LC_ALL: 'C' }, ...(input && { input }) });

function pack(from: string, patterns: readonly string[] = []): Buffer {
  const list = join(folder, 'excluded');
  fs.writeFileSync(list, bytesOf(patterns.map((one) => `${one}\n`).join('')));
  return tar(['-C', from, '-X', list, '--xattrs', '--sparse', '-cf', '-', '.']);
}

async function unpacked(archives: readonly Buffer[], isNtfs = false) {
  const inPieces = (whole: Buffer): Buffer[] =>
    Array.from({ length: Math.ceil(whole.length / 700) }, (_, index) =>
      whole.subarray(index * 700, index * 700 + 700),
    );
  const passes = archives.map((whole) => () => Readable.from(inPieces(whole)));
  const { data, lacks } = packed({ passes, isNtfs, standIns: async () => new Map() });
  const into = fs.mkdtempSync(join(folder, 'into-'));
  tar(['-C', into, '-xf', '-'], await buffer(Readable.from(data)));
  return { into, names: fs.readdirSync(into, 'buffer').map(textOf).sort(), lacks: lacks() };
}

it('packs exactly the chosen names, whatever they are, also in several passes', async () => {
  const letter = fc.constantFrom(...Array.from('ab. *?[]\\!\näö'), '\udcfc');
  const name = fc.string({ unit: letter, minLength: 1, maxLength: 3 }).filter((one) => !/^\.\.?$/.test(one));
  await fc.assert(
    fc.property(fc.uniqueArray(name, { minLength: 4, maxLength: 40 }), async (all) => {
      const from = fs.mkdtempSync(join(folder, 'from-'));
      for (const one of all) fs.mkdirSync(bytesOf(`${from}/${one}/${all[3]}`), { recursive: true });
      const wanted = all.slice(0, 3);
      const passes = [wanted.slice(0, 1), wanted.slice(1)].map((some) =>
        pack(from, passesFor(all, some, 100_000)?.[0]),
      );
      const { into, names } = await unpacked(passes);
      expect(names).toEqual([...wanted].sort());
      for (const one of wanted) expect(fs.existsSync(bytesOf(`${into}/${one}/${all[3]}`))).toBe(true);
    }),
    { numRuns: 60 },
  );
});

it('needs one pass for two of 30,000 names, and several for half of them', () => {
  const all = Array.from({ length: 30_000 }, (_, index) => `scan-${index}.pdf`).sort();
  expect(passesFor(all, ['scan-7.pdf', 'scan-4321.pdf'], 100_000)).toHaveLength(1);
  const half = all.filter((_name, index) => index % 2 === 0);
  expect(passesFor(all, half, 100_000)?.length).toBeGreaterThan(1);
});

it('names a long path that it lacks, and replaces no file with its note', async () => {
  const from = fs.mkdtempSync(join(folder, 'from-'));
  const long = 'ü'.repeat(100);
  fs.symlinkSync('unsupported reparse tag 0x80000017', join(from, long));
  fs.writeFileSync(join(from, 'MISSING-FILES.txt'), 'own');
  const { into, names, lacks } = await unpacked([pack(from)], true);
  expect(names).toEqual(['2-MISSING-FILES.txt', 'MISSING-FILES.txt']);
  expect(lacks).toMatchObject({
    note: names[0],
    first: [{ path: long, cause: expect.stringContaining('CompactOS') }],
  });
  expect(fs.readFileSync(join(into, '2-MISSING-FILES.txt'), 'utf8')).toContain(long);
});

it('fails if the archive is cut off', async () => {
  const from = fs.mkdtempSync(join(folder, 'from-'));
  fs.writeFileSync(join(from, 'large'), Buffer.alloc(50_000, 1));
  await expect(unpacked([pack(from).subarray(0, 20_480)])).rejects.toThrow('cannot be read');
});
