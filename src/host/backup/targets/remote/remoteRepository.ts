import { MinimeError } from '../../../../contract/errors.ts';
import { copyBytes } from '../../../util/copyBytes.ts';
import type { Draft, DraftDisk, Merging, Repository, StoredDisk } from '../repository/repository.ts';
import { setUpAgain } from './failures.ts';
import { remoteSink } from './remoteSink.ts';
import type { RepositoryConnection } from './repositoryConnection.ts';
import { giveBack } from './spareMemory.ts';

/** A repository on another machine. `name`: shown to admins. */
export async function openRemote(connection: RepositoryConnection, name: string): Promise<Repository> {
  const { id, folder, merges = false, manifestFormat = 1 } = await connection.hello();
  const ask = connection.ask.bind(connection);
  const known = (disk: StoredDisk): StoredDisk => {
    if (disk.hashes.kind !== undefined && manifestFormat < 2) throw tooOld(name, disk);
    return disk;
  };
  return {
    id,
    folder,
    name,
    isHere: false,
    knowsOnlyFormat1: manifestFormat < 2,
    room: () => ask('room', {}),
    encryption: async () =>
      (await ask('room', { withEncryption: true })).encryption ?? {
        state: 'unknown',
        why: 'the machine that has it runs an older Minime',
      },
    tryWriting: async (bytes) => void (await ask('tryWriting', { bytes })),
    vms: async () => (await ask('vms', {})).vms,
    pointNames: async (uuid) => (await ask('pointNames', { uuid })).names,
    read: async (at, file) => (await ask('read', { ...at, file })).bytes,
    note: async (at, note, bytes) => {
      await ask('note', { ...at, note, ...(bytes === null ? {} : { bytes }) });
    },
    remove: async (at) => void (await ask('remove', at)),
    uses: async () => (await ask('uses', {})).uses,
    noteUse: async (at, user) => (await ask('noteUse', { ...at, user })).isNew,
    endUse: async (at, user) => void (await ask('endUse', { ...at, user })),
    takeTurn: (uuid, writer) => ask('takeTurn', { uuid, writer }),
    endTurn: async (uuid, writer) => void (await ask('endTurn', { uuid, writer })),
    changes: async (lists, part) => (await ask('changes', { lists: [...lists], part })).changed,
    verify: async (disk, { signal, onRead }) =>
      void (await ask('verify', { disk: known(disk) }, { signal, onProgress: onRead })),
    cloneAhead: async (last) => void (await ask('cloneAhead', { last: last.map(known) })),
    merging: merges ? mergingOf(ask) : undefined,
    openDisk: async (stored) => {
      const { disk, size } = await ask('disk.open', { disk: known(stored) });
      return {
        size,
        read: async (offset, length, into) => {
          const { bytes } = await ask('disk.read', { disk, offset, length });
          if (bytes.length === 0) return Buffer.alloc(length);
          if (into === undefined || bytes.length !== length) return bytes;
          copyBytes(bytes, into, 0);
          giveBack(bytes);
          return into.subarray(0, length);
        },
        hashes: async (first, count) => (await ask('disk.hashes', { disk, first, count })).bytes,
        close: async () => void (await ask('disk.close', { disk })),
      };
    },
    begin: async (uuid, { last, signal, ...options }) => {
      const { draft, bases } = await ask(
        'draft.begin',
        { uuid, last: last.map(known), ...options },
        { signal },
      );
      return draftOf(ask, draft, new Map(bases.map(({ target, base }) => [target, base])));
    },
  };
}

const tooOld = (name: string, { point }: StoredDisk): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `The program on the machine of ${name} cannot read the restore point ${point}.`,
    cause: 'It is of an earlier release than the one that wrote this point.',
    remedy: setUpAgain,
  });

const mergingOf = (ask: RepositoryConnection['ask']): Merging => ({
  fold: (at, disks, options) => ask('merge.fold', { ...at, disks: [...disks] }, options),
  revise: async (at, bytes, signatures) => void (await ask('merge.revise', { ...at, bytes, ...signatures })),
});

const draftOf = (ask: RepositoryConnection['ask'], draft: number, bases: Draft['bases']): Draft => ({
  bases,
  disk: async (target, size): Promise<DraftDisk> => {
    const { takesJobs = false } = await ask('draft.disk', { draft, target, size });
    return {
      sink: remoteSink(ask, { draft, target }, takesJobs),
      finish: (kind) => ask('draft.finish', { draft, target, kind }),
    };
  },
  freeName: async (at) => (await ask('draft.freeName', { draft, at })).name,
  add: async (path, bytes) => void (await ask('draft.add', { draft, path, bytes })),
  publish: async (name) => void (await ask('draft.publish', { draft, name })),
  abandon: async () => void (await ask('draft.abandon', { draft })),
});
