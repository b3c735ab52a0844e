import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { beforeEach, expect, it } from 'vitest';
import { makeUefiDisk, readUefiFile } from '../../../testing/uefiDisk.ts';
import { fallbackLoader } from './fallbackLoader.ts';

const [shim, grub] = [randomBytes(70_001), randomBytes(3000)];
const debian = { 'debian/grubx64.efi': grub, 'debian/shimx64.efi': shim };
const small = { mib: 1, bits: 12, label: 'gpt' } as const;
let path: string;

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'minime-uefi-'));
  path = join(folder, 'disk');
  return () => rmSync(folder, { recursive: true });
});

const loaderOf = (disk: Buffer = readFileSync(path)) =>
  fallbackLoader({ size: disk.length, read: async (at, length) => disk.subarray(at, at + length) }, 'web');

// With 14 folders, \EFI fills its cluster.
const crowd = Object.fromEntries(Array.from({ length: 13 }, (_, index) => [`V${index}/A`, grub]));

it.each([
  [small, {}],
  [{ mib: 4, bits: 16, label: 'dos' }, { 'boot/other.efi': grub }],
  [{ mib: 34, bits: 32, label: 'gpt' }, crowd],
] as const)('adds the loader that firmware looks for: %o', async (layout, more) => {
  makeUefiDisk(path, layout, { ...more, ...debian });
  const disk = readFileSync(path);
  const { patches = [], finding } = (await loaderOf(disk)) ?? {};
  expect(finding?.title).toContain('SHIMX64.EFI of \\EFI\\DEBIAN');
  expect(disk.equals(readFileSync(path))).toBe(true);
  for (const [at, block] of patches) block.copy(disk, at);
  writeFileSync(path, disk);
  expect(readUefiFile(path, 'BOOT/BOOTX64.EFI').equals(shim)).toBe(true);
  expect(readUefiFile(path, 'BOOT/grubx64.efi').equals(grub)).toBe(true);
  expect(await loaderOf()).toBeUndefined();
});

it.each([
  ['it is full', { ...debian, 'a/large': Buffer.alloc(900_000) }],
  ['no boot loader', { 'a/b': grub }],
])('changes nothing, and says why: %s', async (cause, files) => {
  makeUefiDisk(path, small, files);
  expect(await loaderOf()).toMatchObject({
    patches: undefined,
    finding: { cause: expect.stringContaining(cause) },
  });
});

it('ends for any damaged disk, and writes only into its partition', async () => {
  makeUefiDisk(path, small, debian);
  const disk = readFileSync(path);
  const used = [...disk.subarray(0, 2 ** 20 + 32_768).entries()].flatMap(([at, byte]) =>
    byte === 0 ? [] : at,
  );
  const place = fc.oneof(fc.constantFrom(...used), fc.integer({ min: 2 ** 20 + 11, max: 2 ** 20 + 50 }));
  await fc.assert(
    fc.property(fc.array(fc.tuple(place, fc.nat(255)), { maxLength: 6 }), async (edits) => {
      const damaged = Buffer.from(disk);
      for (const [at, byte] of edits) damaged[at] = byte;
      for (const at of (await loaderOf(damaged))?.patches?.keys() ?? []) expect(at >>> 20).toBe(1);
    }),
  );
});
