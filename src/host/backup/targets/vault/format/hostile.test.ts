import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { limits } from '../../../../../contract/limits.ts';
import { keysForHosts, keysOfPeriod, newSheetKey, recipientOf } from '../../../../../vault/keys.ts';
import { newId, sealKey } from '../../../../../vault/names.ts';
import { pageOf } from '../../../../../vault/s3/s3Listing.ts';
import { vm } from '../testing/sampleVault.ts';
import { decrypt, encrypt } from './age.ts';
import { applyFrame, encodeIndex, framesOf, parseIndex } from './frames.ts';
import { decodeSeal } from './seal.ts';
import { pack, unpack } from './zstd.ts';

const keys = await keysForHosts(newSheetKey(), 1);
const key = keysOfPeriod(keys).reading;
const readers = { recipients: [await recipientOf(key)], identity: key };
const encrypted = async (plain: Buffer) => Buffer.concat(await encrypt(plain, readers));
const text = Buffer.from('The quick brown fox. '.repeat(20));

/** Cut, or with a byte changed. */
const spoiled = (good: Buffer) =>
  fc
    .tuple(fc.nat(good.length - 1), fc.integer({ min: 1, max: 255 }), fc.boolean())
    .map(([at, bits, isCut]) =>
      isCut ? good.subarray(0, at) : good.map((byte, index) => (index === at ? byte ^ bits : byte)),
    );

const outcome = (work: () => unknown) =>
  Promise.resolve()
    .then(work)
    .then(
      () => 'read',
      (error) => error.kind ?? String(error),
    );

test('no changed file of age is accepted', async () => {
  const property = fc.property(spoiled(await encrypted(text)), async (bytes) => {
    expect(await outcome(() => decrypt(bytes, key))).toBe('storage');
  });
  await fc.assert(property, { numRuns: 300 });
});

test('nor is one that lacks its last chunk', async () => {
  const bytes = await encrypted(Buffer.alloc(65_537));
  await expect(decrypt(bytes.subarray(0, -17), key)).rejects.toThrow('cut');
});

const listing =
  '<ListVersionsResult><IsTruncated>true</IsTruncated><EncodingType>url</EncodingType><Version><Key>a%2Fb</Key><Size>1</Size></Version></ListVersionsResult>';

test.each([
  ['a frame of zstd', () => pack(text), (bytes) => unpack(bytes, limits.vaultFrame)],
  ['an index', () => encodeIndex([{ start: 0, end: 9, length: 5 }]), parseIndex],
  [
    'records',
    () =>
      [
        ...framesOf([
          { start: 1, end: 5, data: text },
          { start: 8, end: 99 },
        ]),
      ][0].bytes,
    (bytes) => applyFrame(bytes, 2, Buffer.alloc(50)),
  ],
  ['a listing', () => Buffer.from(listing), pageOf],
  [
    'a seal',
    () => Buffer.from(`1 ${'a'.repeat(64)}\n{}`),
    async (bytes) =>
      decodeSeal(
        sealKey(newId(vm.uuid, '2026-12-17T02-00-00Z', 1)),
        await encrypted(await pack(bytes)),
        keys,
      ),
  ],
])('%s with damage gives no other error than that', async (_what, good, parse) => {
  const property = fc.property(spoiled(await good()), async (bytes) => {
    expect(['read', 'storage']).toContain(await outcome(() => parse(bytes)));
  });
  await fc.assert(property, { numRuns: 200 });
});

test('whoever knows only the public key makes no seal', async () => {
  const forged = await encrypted(await pack(Buffer.from(`1 ${'a'.repeat(64)}\n{}`)));
  await expect(decodeSeal(sealKey(newId(vm.uuid, '2026-12-17T02-00-00Z', 1)), forged, keys)).rejects.toThrow(
    'has signed it',
  );
});

test('a small frame cannot take much memory', async () => {
  await expect(
    unpack(await pack(Buffer.alloc(limits.vaultFrame.value + 1)), limits.vaultFrame),
  ).rejects.toThrow('2 MiB');
});
