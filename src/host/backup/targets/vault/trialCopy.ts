import { randomBytes, randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { localFiles } from '../../../../files/localFiles.ts';
import { dayMs, MiB } from '../../../../util/units.ts';
import { type Clock } from '../../../ports/clock.ts';
import { hashBytes, hashesOf } from '../../images/blocks.ts';
import { plainTarget } from '../../images/writers/imageWriter.ts';
import { nameAt } from '../repository/folder/folderDraft.ts';
import { readChecked } from '../repository/images/readChecked.ts';
import { type Manifest, sha256 } from '../repository/points/manifest.ts';
import { type Point, pointsOf, storedDisk } from '../repository/points/points.ts';
import { type ReadableRepository } from '../repository/repository.ts';
import { isDamage } from '../repository/trouble.ts';
import { type Vault } from './catalog/vault.ts';
import { vaultRepository } from './read/vaultRepository.ts';
import { sendLatest } from './send/sendPoint.ts';
import { trialStore } from './stores/trialStore.ts';

const definition = Buffer.from('<domain><name>probe</name></domain>');

/**
 * Copies a tiny VM and restores it, with the code that copies and restores all others. So a store that lacks anything they
 * need is refused before a real copy is uploaded and billed.
 */
export async function trialCopy(
  given: Omit<Vault, 'notes'>,
  { clock, paths }: { clock: Pick<Clock, 'now' | 'elapsed'>; paths: { state: string } },
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  const now = await given.store.now();
  const store = trialStore(given.store, now + dayMs);
  const notes = join(paths.state, 'vaults', `probe-${randomUUID()}`);
  const vault = { ...given, store, notes, exposed: [], proofs: [] };
  // Two stretches of data, with zeros between them.
  const disk = Buffer.concat([randomBytes(MiB / 16), Buffer.alloc(MiB), randomBytes(MiB / 16)]);
  const point = pointOf(nameAt(now), disk);
  try {
    await sendLatest(vault, [point], point, {
      signal,
      clock,
      onProgress: () => undefined,
      hold: async () => undefined,
      reading: (_point, work) => work,
    });
    if (!(await restore(vault, point.manifest.vm.uuid, signal)).equals(disk))
      throw new MinimeError({ kind: 'storage', message: 'The copy is not there, or differs.' });
  } catch (error) {
    const { message, cause } = toErrorInfo(error);
    // Its own remedy would send the admin after someone who deletes there.
    if (message.endsWith(' is full.') || (error instanceof MinimeError && !isDamage(error))) throw error;
    throw new MinimeError({
      kind: 'unsupported',
      message: `${given.place} does not give back a small copy that was made to try it.`,
      cause: [message, cause].filter(Boolean).join(' '),
      remedy: 'A store must list and return each object as soon as it is written. Choose another one.',
    });
  } finally {
    await localFiles.rm(notes, { recursive: true, force: true });
    // A trial that cannot be deleted takes a few kilobytes, and must not hide the verdict on the store.
    if (given.mode !== 'locked') await removeAll(vault).catch(() => undefined);
  }
}

async function removeAll({ store }: Vault): Promise<void> {
  for await (const object of store.list('')) await store.remove(object);
}

/** Empty if the vault shows no such point. */
async function restore(vault: Vault, uuid: string, signal: AbortSignal): Promise<Buffer> {
  const keys = [randomBytes(32)] as const;
  const repository = vaultRepository(vault, keys);
  const [point] = (await pointsOf(repository, uuid, keys)).good;
  const disk = point?.manifest.disks[0];
  if (point === undefined || disk === undefined) return Buffer.alloc(0);
  const bytes = Buffer.alloc(disk.size);
  const to = plainTarget(async (offset, data) => void data.copy(bytes, offset));
  await readChecked({ repository, signal }, storedDisk([], point, disk), to);
  return bytes;
}

function pointOf(name: string, disk: Buffer): Point {
  const hashes = hashesOf(disk, undefined);
  const manifest: Manifest = {
    format: 1,
    name,
    number: 1,
    vm: { uuid: randomUUID(), name: 'probe' },
    host: 'probe',
    consistency: 'clean',
    checkpoint: null,
    files: [{ path: 'domain.xml', sha256: sha256(definition) }],
    disks: [
      {
        target: 'vda',
        size: disk.length,
        image: { file: 'vda.raw', format: 'raw', parent: null },
        hashes: { file: 'vda.hashes', sha256: sha256(hashes) },
        read: { what: 'all' },
        stored: 0,
        changed: [],
      },
    ],
  };
  const repository: Pick<ReadableRepository, 'read' | 'openDisk'> = {
    read: async () => definition,
    openDisk: async () => ({
      size: disk.length,
      read: async (offset, length) => Buffer.from(disk.subarray(offset, offset + length)),
      hashes: async (first, count) => hashes.subarray(first * hashBytes, (first + count) * hashBytes),
      close: async () => undefined,
    }),
  };
  return { repository: repository as ReadableRepository, folder: name, manifest, kept: false };
}
