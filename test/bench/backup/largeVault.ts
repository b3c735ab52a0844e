import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { nameAt } from '../../../src/host/backup/targets/repository/folder/folderDraft.ts';
import { encodeSeal } from '../../../src/host/backup/targets/vault/format/seal.ts';
import { dayMs, MiB } from '../../../src/util/units.ts';
import { keysForHosts, newSheetKey } from '../../../src/vault/keys.ts';
import { newId, partKey, sealKey, shortId } from '../../../src/vault/names.ts';
import { encodeNeeds } from '../../../src/vault/needs.ts';
import { MockBucket } from '../../../src/vault/s3/testing/mockBucket.ts';
import { BareHost } from './bareHost.ts';
import { rounded } from './figures.ts';

const [vms, nights, dailyPoints, partBytes] = [30, 365, 40, 64 * MiB];
/** Of a full copy of 1 TiB, and of a night that sends 1 % and as much again. */
const [wholeParts, nightlyParts] = [16_384, 328];
/** A point needs parts of the full copy, and of so many nights before it. */
const neededNights = 100;
const hex = (bytes: number): string => randomBytes(bytes).toString('hex');

/** Opens and watches a mock bucket with 30 VMs of 1 TiB and a year of points. No part of that year is deleted yet. */
export async function largeVault(folder: string): Promise<object> {
  const mock = await MockBucket.start();
  try {
    const sheetKey = newSheetKey();
    const keys = await keysForHosts(sheetKey, Date.now() - (nights + 1) * dayMs);
    for (let count = 0; count < vms; count++) await addVm(mock, keys, `vm${count}`);
    const host = await BareHost.create(folder, { python: false });
    const open = await host.open(mock.bucket, sheetKey);
    const { address, accessKey, secretKey } = mock.bucket;
    mock.resetCounts();
    const watch = await host.timed(['backup', 'vault', 'watch', address, '--timeout', '600'], {
      accessKey,
      secretKey,
    });
    if (
      !open.said.includes(`${vms * (dailyPoints + 11)} restore points`) ||
      !watch.said.includes(`${vms} VMs\n`)
    )
      throw new Error(`The large vault was not seen whole: ${open.said}${watch.said}`);
    return {
      large_open_s: rounded(open.seconds),
      large_mb: Math.round(open.mb),
      large_watch_s: rounded(watch.seconds),
      large_watch_mb: Math.round(watch.mb),
      large_objects: vms * (wholeParts + (nights - 1) * nightlyParts),
    };
  } finally {
    mock.close();
  }
}

async function addVm(mock: MockBucket, keys, name: string): Promise<void> {
  const [uuid, now] = [randomUUID(), Date.now()];
  const until = now + 40 * dayMs;
  const store = (key, content, at) =>
    mock.objects.of(key).push({ key, version: hex(16), content, bytes: content.length, at, until });
  const sent = Array.from({ length: nights }, (_, night) => {
    const at = now - (nights - 1 - night) * dayMs - 3_600_000;
    const id = newId(uuid, nameAt(at), keys.period, 2);
    const [count, kind, version] = [
      night === 0 ? wholeParts : nightlyParts,
      night === 0 ? 'whole' : 'changes',
      hex(16),
    ];
    const part = (index) => {
      const key = partKey(id, `vda.${kind}.${String(index).padStart(6, '0')}.0badcafe.age`);
      return { key, version, etag: version, bytes: partBytes, at, until };
    };
    mock.objects.addListed(count, part);
    const list = {
      name: `vda.list.999999.${hex(4)}.age`,
      version: hex(16),
      bytes: 60_000,
      sha256: hex(32),
      of: id,
    };
    return { id, at, count, part, list: { ...list, dropped: randomBytes(41).toString('base64') } };
  });
  const earlier = [];
  for (const [night, { id, at }] of sent.entries()) {
    if (night < nights - dailyPoints && night % 30 !== 0) continue;
    const needed = sent.filter(
      (_each, other) => other === 0 || (other <= night && other > night - neededNights),
    );
    const all =
      night < nights - 1
        ? []
        : needed.flatMap(({ count, part }) => Array.from({ length: count }, (_, index) => part(index)));
    const needs = encodeNeeds(all);
    store(partKey(id, needs.name), needs.content, at);
    const seal = {
      ...{
        format: 2,
        id,
        number: night + 1,
        until,
        isLocked: true,
        isMonthly: false,
        base: null,
        exposed: [],
      },
      earlier: [...earlier],
      manifest: manifestOf({ uuid, name }, at),
      files: [{ path: 'domain.xml', base64: randomBytes(6000).toString('base64') }],
      disks: [{ target: 'vda', lists: needed.map(({ list }) => list) }],
      uses: Object.fromEntries(needed.map((each) => [shortId(each.id), each.count * partBytes])),
      needs: { name: needs.name, version: hex(16), bytes: needs.content.length, sha256: hex(32) },
    };
    store(sealKey(id), await encodeSeal(seal, keys), at);
    earlier.push(hex(12));
  }
}

const manifestOf = (vm, at: number) => ({
  ...{
    format: 2,
    name: nameAt(at),
    number: 1,
    vm,
    host: 'n1',
    consistency: 'clean',
    checkpoint: null,
    files: [],
  },
  disks: [
    {
      ...{ target: 'vda', size: 2 ** 40, read: { what: 'changes' }, stored: nightlyParts * partBytes },
      image: { file: 'vda.raw', format: 'raw', parent: null },
      hashes: {
        file: 'vda.hashes',
        sha256: hex(32),
        kind: 'sha256',
        used: { pages: Buffer.alloc(128, 255).toString('base64'), sha256: hex(32) },
      },
      changed: Array.from({ length: 512 }, () => randomInt(5000)),
    },
  ],
});
