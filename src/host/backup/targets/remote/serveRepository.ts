import { basename } from 'node:path';
import type { Readable } from 'node:stream';
import { pointOfFile } from '../../../../contract/backups/pointPlace.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { isZero } from '../../images/blocks.ts';
import type { ImageFile } from '../../images/image.ts';
import { manifestFormat } from '../repository/points/manifest.ts';
import type { DiskReader, Draft, Repository, StoredDisk } from '../repository/repository.ts';
import { REPOSITORY_PROTOCOL, repositoryCalls } from './protocol.ts';
import { done, type Handlers, type Streams, serveCalls } from './serveCalls.ts';
import { ServedDisk } from './servedDisk.ts';

/** Serves a repository of this machine to a host until the input ends. Then removes every restore point that is not finished. */
export async function serveRepository(
  open: () => Promise<Repository>,
  input: Readable,
  output: NodeJS.WritableStream,
  pace?: Streams['pace'],
): Promise<void> {
  const session = new Session(open);
  await serveCalls(repositoryCalls, session.handlers, { input, output, pace }, () => session.end());
}

/** What one host has open. */
class Session {
  readonly #open: () => Promise<Repository>;
  #repository: Promise<Repository> | undefined;
  readonly #disks = new Map<number, DiskReader>();
  readonly #drafts = new Map<number, Draft>();
  /** Disks of drafts, keyed by draft and target. */
  readonly #making = new Map<string, ServedDisk>();
  #last = 0;

  constructor(open: () => Promise<Repository>) {
    this.#open = open;
  }

  async end(): Promise<void> {
    for (const disk of this.#disks.values()) await disk.close().catch(() => undefined);
    for (const draft of this.#drafts.values()) await draft.abandon().catch(() => undefined);
  }

  /** Opened at the first call, so that the host receives the error if this fails. */
  #there(): Promise<Repository> {
    this.#repository ??= this.#open();
    return this.#repository;
  }

  get handlers(): Handlers<typeof repositoryCalls> {
    const there = (): Promise<Repository> => this.#there();
    return {
      hello: async () => {
        const { id, folder, merging } = await there();
        return { protocol: REPOSITORY_PROTOCOL, id, folder, merges: merging !== undefined, manifestFormat };
      },
      room: async ({ withEncryption }) => {
        const repository = await there();
        return {
          ...(await repository.room()),
          ...(withEncryption && { encryption: await repository.encryption?.() }),
        };
      },
      tryWriting: async ({ bytes }) => done((await there()).tryWriting(bytes)),
      vms: async () => ({ vms: await (await there()).vms() }),
      pointNames: async ({ uuid }) => ({ names: await (await there()).pointNames(uuid) }),
      read: async ({ file, ...at }) => ({ bytes: await (await there()).read(at, file) }),
      note: async ({ note, bytes, ...at }) => done((await there()).note(at, note, bytes ?? null)),
      remove: async (at) => done((await there()).remove(at)),
      uses: async () => ({ uses: await (await there()).uses() }),
      noteUse: async ({ user, ...at }) => ({ isNew: await (await there()).noteUse(at, user) }),
      endUse: async ({ user, ...at }) => done((await there()).endUse(at, user)),
      takeTurn: async ({ uuid, writer }) => await (await there()).takeTurn(uuid, writer),
      endTurn: async ({ uuid, writer }) => done((await there()).endTurn(uuid, writer)),
      changes: async ({ lists, part }) => {
        const repository = await there();
        for (const list of lists) mustBeOfPoint(repository, list, `${basename(list, '.hashes')}.hashes`);
        return { changed: await repository.changes(lists, part) };
      },
      verify: async ({ disk }, { signal, onProgress }) => {
        const repository = await there();
        mustBeWithin(repository, disk);
        return await done(repository.verify(disk, { signal, onRead: onProgress }));
      },
      cloneAhead: async ({ last }) => {
        const repository = await there();
        for (const disk of last) mustBeWithin(repository, disk);
        return await done(repository.cloneAhead(last));
      },
      'merge.fold': async ({ disks, ...at }, options) => {
        const repository = await there();
        for (const disk of disks) mustBeWithin(repository, disk);
        return await (repository.merging ?? notOpen()).fold(at, disks, options);
      },
      'merge.revise': async ({ uuid, name, bytes, ...signatures }) =>
        done(((await there()).merging ?? notOpen()).revise({ uuid, name }, bytes, signatures)),
      'disk.open': async ({ disk }) => {
        const repository = await there();
        mustBeWithin(repository, disk);
        const reader = await repository.openDisk(disk);
        this.#disks.set(++this.#last, reader);
        return { disk: this.#last, size: reader.size };
      },
      'disk.read': async ({ disk, offset, length }) => {
        const bytes = await this.#disk(disk).read(offset, length);
        return { bytes: isZero(bytes) ? Buffer.alloc(0) : bytes };
      },
      'disk.hashes': async ({ disk, first, count }) => ({
        bytes: await this.#disk(disk).hashes(first, count),
      }),
      'disk.close': async ({ disk }) => {
        const reader = this.#disk(disk);
        this.#disks.delete(disk);
        return await done(reader.close());
      },
      'draft.begin': async ({ uuid, last, longestChain, compresses = true }, { signal }) => {
        const repository = await there();
        for (const disk of last) mustBeWithin(repository, disk);
        const draft = await repository.begin(uuid, { last, longestChain, compresses, signal });
        this.#drafts.set(++this.#last, draft);
        return { draft: this.#last, bases: [...draft.bases].map(([target, base]) => ({ target, base })) };
      },
      'draft.disk': async ({ draft, target, size }) => {
        this.#making.set(
          `${draft} ${target}`,
          new ServedDisk(await this.#draft(draft).disk(target, size), size),
        );
        return { takesJobs: true };
      },
      'draft.hashes': async ({ first, count, omitsZeros, ...disk }) => {
        const bytes = await this.#made(disk).disk.sink.hashes(first, count);
        return { bytes: omitsZeros === true && isZero(bytes) ? Buffer.alloc(0) : bytes };
      },
      'draft.known': async (params) => ({ bytes: await this.#made(params).known(params.blocks) }),
      'draft.job': (params) => done(this.#made(params).job(params)),
      'draft.write': (params, { signal }) => done(this.#made(params).blocks(params, signal)),
      'draft.finish': async ({ kind, ...disk }) => await this.#made(disk).disk.finish(kind),
      'draft.freeName': async ({ draft, at }) => ({ name: await this.#draft(draft).freeName(at) }),
      'draft.add': ({ draft, path, bytes }) => done(this.#draft(draft).add(path, bytes)),
      'draft.publish': ({ draft, name }) => done(this.#draft(draft).publish(name)),
      'draft.abandon': async ({ draft }) => {
        const given = this.#draft(draft);
        this.#drafts.delete(draft);
        return await done(given.abandon());
      },
    };
  }

  #disk(disk: number): DiskReader {
    return this.#disks.get(disk) ?? notOpen();
  }

  #draft(draft: number): Draft {
    return this.#drafts.get(draft) ?? notOpen();
  }

  #made({ draft, target }: { draft: number; target: string }): ServedDisk {
    return this.#making.get(`${draft} ${target}`) ?? notOpen();
  }
}

/** A host's key gives access to the repository, and to nothing else on this machine. */
function mustBeWithin(repository: Repository, { target, image, hashes }: StoredDisk): void {
  mustBeOfPoint(repository, hashes.path, `${target}.hashes`);
  // No call can put other data into such a file once it is published. Notes and small files can be anything.
  for (let each: ImageFile | undefined = image; each !== undefined; each = each.backing)
    mustBeOfPoint(repository, each.path, `${target}.${each.format}`);
}

function mustBeOfPoint({ folder }: Repository, path: string, name: string): void {
  if (pointOfFile(path)?.repository === folder && basename(path) === name) return;
  throw new MinimeError({
    kind: 'not-permitted',
    message: `${path} belongs to no restore point in ${folder}.`,
  });
}

function notOpen(): never {
  throw new MinimeError({ kind: 'conflict', message: 'Nothing like that is open in this connection.' });
}
