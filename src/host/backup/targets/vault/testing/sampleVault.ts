import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { dayMs } from '../../../../../util/units.ts';
import { keysForHosts, newSheetKey } from '../../../../../vault/keys.ts';
import { blockCount, hashBytes, hashesOf } from '../../../images/blocks.ts';
import type { HashKind } from '../../../images/hashes/hashKind.ts';
import { plainTarget } from '../../../images/writers/imageWriter.ts';
import { nameAt } from '../../repository/folder/folderDraft.ts';
import { pageCount } from '../../repository/images/hashList.ts';
import { readChecked } from '../../repository/images/readChecked.ts';
import { type ListSums, listId, type Manifest, sha256 } from '../../repository/points/manifest.ts';
import { type Point, type Points, pointsOf, storedDisk } from '../../repository/points/points.ts';
import type { ReadableRepository } from '../../repository/repository.ts';
import type { Vault } from '../catalog/vault.ts';
import { planVault } from '../planVault.ts';
import { vaultRepository } from '../read/vaultRepository.ts';
import { type Sent, sendLatest } from '../send/sendPoint.ts';
import { MemoryStore } from './memoryStore.ts';

export const vm = { uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', name: 'payroll-database' };
export const definition = Buffer.from(`<domain><name>${vm.name}</name></domain>`);
export const { signal } = new AbortController();
const keys = [Buffer.alloc(32, 1)] as const;
const bucket = {
  kind: 's3',
  address: 'https://s3.example/b',
  region: 'r',
  accessKey: 'a',
  secretKey: 's',
} as const;

type Disks = Record<string, Buffer>;

export const sumsOf = (disks: Disks): Record<string, string> =>
  Object.fromEntries(Object.entries(disks).map(([target, bytes]) => [target, sha256(bytes)]));

/** A VM, its repository and a vault, all in memory. */
export class SampleVault {
  readonly store = new MemoryStore();
  sheetKey = newSheetKey();
  disks: Disks = {};
  /** The kind of hashes of the next points. Without one, they have format 1. */
  hashKind: HashKind | undefined;
  /** Bytes of zeros that follow each disk in the next points, and take no memory. */
  emptyEnd = 0;
  /** Those of the repository. */
  points: Point[] = [];
  /** What it has stored, by the name of the point. */
  readonly images = new Map<string, Disks>();
  vault!: Vault;

  /** As a host that has nothing but the sheet. `notes`: its folder, outside a test. */
  async open({ sheetKey = this.sheetKey, notes: given = '', ...wanted } = {}): Promise<this> {
    const { store } = this;
    const notes = given || (await mkdtemp(join(tmpdir(), 'minime-vault-')));
    if (given === '') onTestFinished(() => rm(notes, { recursive: true }));
    const usual = {
      name: 'test',
      save: true,
      store: bucket,
      keys: await keysForHosts(sheetKey, ++store.time),
      retention: { days: 30, months: 0 },
      isReadOnly: false,
      intruder: this.vault && 'none',
    } as const;
    const { settings } = await planVault({ store, notesOf: () => notes }, { ...usual, ...wanted });
    this.vault = { ...settings, place: 'vault://test', store, notes };
    return this;
  }

  backUp(name = nameAt(this.store.time)): string {
    const images = Object.fromEntries(
      Object.entries(this.disks).map(([target, bytes]) => [target, Buffer.from(bytes)]),
    );
    this.images.set(name, images);
    this.points.push(pointOf(name, images, this.hashKind, this.emptyEnd));
    return name;
  }

  copy(options = {}): Promise<Sent> {
    const { points } = this;
    return sendLatest(this.vault, points, points.at(-1) as Point, {
      signal,
      clock: { now: () => this.store.time, elapsed: () => 0 },
      onProgress: () => undefined,
      hold: async () => undefined,
      reading: (_point, work) => work,
      ...options,
    });
  }

  /** A day passes, `change` edits the disks, and they are backed up. The repository keeps only its last two points. */
  nextNight(change: (disks: Disks) => void): string {
    this.store.time += dayMs;
    change(this.disks);
    for (const { manifest } of this.points.splice(0, this.points.length - 1))
      this.images.delete(manifest.name);
    return this.backUp();
  }

  /** The bytes of all objects. */
  get bytes(): number {
    return this.store.objects.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  stored(anyKey = false): Promise<Points> {
    return pointsOf(vaultRepository(this.vault, keys), vm.uuid, anyKey ? undefined : keys);
  }
}

/** Resolves with `sumsOf` its disks. */
export const restored = async (point: Point): Promise<Record<string, string>> =>
  sumsOf(await restoredDisks(point));

export async function restoredDisks(point: Point): Promise<Disks> {
  const disks: Disks = {};
  for (const disk of point.manifest.disks) {
    const bytes = Buffer.alloc(disk.size);
    const to = plainTarget(async (offset, data) => void data.copy(bytes, offset));
    // Also the blocks of zeros, which "Files…" and the README read.
    await readChecked({ repository: point.repository, signal }, storedDisk([], point, disk), to, {
      select: async (_first, hashes) => [{ start: 0, end: hashes.length / hashBytes }],
    });
    disks[disk.target] = bytes;
  }
  return disks;
}

function sumsOfList(list: Buffer, kind: HashKind | undefined): ListSums {
  if (kind === undefined) return { sha256: sha256(list) };
  const pages = Buffer.alloc(Math.ceil(pageCount(list.length / hashBytes) / 8), 0xff);
  const used = { pages: pages.toString('base64'), sha256: sha256(list) };
  return { kind, used, sha256: listId({ kind, used }) };
}

function pointOf(name: string, images: Disks, kind: HashKind | undefined, emptyEnd: number): Point {
  const listOf = (bytes: Buffer): Buffer =>
    Buffer.concat([hashesOf(bytes, kind)], blockCount(bytes.length + emptyEnd) * hashBytes);
  const lists = new Map(Object.entries(images).map(([target, bytes]) => [target, listOf(bytes)]));
  const manifest: Manifest = {
    format: kind === undefined ? 1 : 2,
    name,
    number: 1,
    vm,
    host: 'n1',
    consistency: 'clean',
    checkpoint: null,
    files: [{ path: 'domain.xml', sha256: sha256(definition) }],
    disks: Object.entries(images).map(([target, bytes]) => ({
      target,
      size: bytes.length + emptyEnd,
      image: { file: `${target}.raw`, format: 'raw', parent: null },
      hashes: { file: `${target}.hashes`, ...sumsOfList(lists.get(target) as Buffer, kind) },
      read: { what: 'all' },
      stored: 0,
      changed: [],
    })),
  };
  const repository: Pick<ReadableRepository, 'read' | 'openDisk'> = {
    read: async () => definition,
    openDisk: async ({ target, size }) => ({
      size,
      read: async (offset, length) => (images[target] as Buffer).subarray(offset, offset + length),
      hashes: async (first, count) =>
        (lists.get(target) as Buffer).subarray(first * hashBytes, (first + count) * hashBytes),
      close: async () => undefined,
    }),
  };
  return { repository: repository as ReadableRepository, folder: name, manifest, kept: false };
}
