import { randomBytes } from 'node:crypto';
import pMap from 'p-map';
import { type VaultView } from '../../../../contract/backups/vault.ts';
import { type VaultPlan } from '../../../../contract/backups/vaultWork.ts';
import { MiB } from '../../../../util/units.ts';
import { probesFolder } from '../../../../vault/names.ts';
import { type ObjectStore } from '../../../../vault/objectStore.ts';
import { type Host } from '../../../host.ts';
import { blockBytes, blockCount, blocksWithData } from '../../images/blocks.ts';
import { signingKeys } from '../repository/key.ts';
import { pointsOf, restorable, storedDisk } from '../repository/points/points.ts';
import { type DiskReader, type ReadableRepository } from '../repository/repository.ts';
import { growthOf, summaryOf } from '../repository/survey.ts';
import { pack } from './format/zstd.ts';

const windows = 128;
const windowBlocks = 64;
const packedBlocks = 16;
/** Later disks are taken to be like the first ones. */
const samplingMs = 15_000;
/** Assumed until a repository has grown. */
const dailyShare = 0.01;

/** What it costs to copy a repository to this vault, from samples of its latest points. */
export async function estimateCopies(
  repository: ReadableRepository,
  host: Host,
  store: ObjectStore,
  { retention: { days, months }, uploadMbit }: VaultView,
): Promise<VaultPlan['estimate']> {
  const keys = await signingKeys(host);
  const end = host.clock.elapsed() + samplingMs;
  const sum = { size: 0, sampled: 0, data: 0, packed: 0, perDay: 0 };
  for (const uuid of await repository.vms()) {
    const { good } = restorable(await pointsOf(repository, uuid, keys));
    const latest = good.at(-1);
    sum.perDay += growthOf(good.slice(-8).reverse().map(summaryOf));
    for (const disk of latest?.manifest.disks.map((each) => storedDisk(good, latest, each)) ?? []) {
      sum.size += disk.size;
      if (host.clock.elapsed() > end) continue;
      const reader = await repository.openDisk(disk);
      try {
        const { data, ratio } = await sample(reader);
        sum.sampled += disk.size;
        sum.data += data;
        sum.packed += data * ratio;
      } finally {
        await reader.close();
      }
    }
  }
  if (sum.data === 0) return undefined;
  const first = Math.ceil((sum.packed * sum.size) / sum.sampled);
  const perDay = Math.ceil(Math.min(first, (sum.perDay * sum.packed) / sum.data) || first * dailyShare);
  // At worst, changes lie all over the disks. Then a point needs twice its data, and each night sends twice its changes.
  const ofPoint = Math.min(2 * first, first + 366 * perDay);
  const stored = Math.ceil(ofPoint + (days + 5) * 2 * perDay + months * Math.min(ofPoint, 30 * 2 * perDay));
  return {
    first,
    perDay,
    stored,
    rate: Math.ceil(Math.min(await uploadRate(store), uploadMbit * 125_000 || Number.POSITIVE_INFINITY)),
  };
}

async function sample(reader: DiskReader): Promise<{ data: number; ratio: number }> {
  const blocks = blockCount(reader.size);
  const found: number[] = [];
  let seen = 0;
  // File systems keep their tables at round distances.
  const step = Math.max(windowBlocks, Math.floor(blocks / (windows - 0.618)));
  for (let first = 0; first < blocks; first += step) {
    const count = Math.min(windowBlocks, blocks - first);
    seen += count;
    for (const { start, end } of blocksWithData(await reader.hashes(first, count)))
      for (let block = start; block < end; block++) found.push(first + block);
  }
  const chosen = found.filter((_block, index) => index % Math.ceil(found.length / packedBlocks) === 0);
  const plain = Buffer.concat(
    await pMap(chosen, (block) =>
      reader.read(block * blockBytes, Math.min(blockBytes, reader.size - block * blockBytes)),
    ),
  );
  const { length } = plain;
  return length === 0
    ? { data: 0, ratio: 1 }
    : { data: (reader.size * found.length) / seen, ratio: (await pack(plain)).length / length };
}

/** Bytes per second. One core packs no more than the upper bound. */
async function uploadRate(store: ObjectStore): Promise<number> {
  for (let bytes = MiB; ; bytes *= 4) {
    const content = [randomBytes(bytes)];
    const began = performance.now();
    const object = await store.put(probesFolder + randomBytes(8).toString('hex'), content);
    const seconds = (performance.now() - began) / 1000;
    await store.remove(object);
    if (seconds > 1 || bytes >= 16 * MiB) return Math.min(bytes / seconds, 30 * MiB);
  }
}
