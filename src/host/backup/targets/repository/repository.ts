import type { StorageEncryption } from '../../../../contract/backups/encryption.ts';
import type { ClusterHosts } from '../../../../contract/backups/pointPlace.ts';
import { type SealView } from '../../../../contract/backups/vault.ts';
import { type ErrorInfo, MinimeError } from '../../../../contract/errors.ts';
import type { Range } from '../../images/blocks.ts';
import type { HashKind } from '../../images/hashes/hashKind.ts';
import type { Image, ImageFile } from '../../images/image.ts';
import type { JobTarget, Known } from '../../images/jobs/job.ts';
import { type Pace } from '../../images/jobs/transfer.ts';
import type { ManifestDisk, PointPlace, WrittenDisk } from './points/manifest.ts';

/**
 * What the reader on the VM's host needs from the writer, for each disk. Only numbers and bytes, so that a
 * connection can carry the calls when the two are on different hosts.
 */
export interface BlockSink extends JobTarget {
  /** Current hashes of these blocks in the new point. At first they are those of the last point. */
  hashes(firstBlock: number, count: number): Promise<Buffer>;
  known(blocks: readonly number[]): Promise<Known>;
}

/** What restores and verifications need. A vault offers only this. */
export interface ReadableRepository {
  /** Part of the names of checkpoints, since each repository has its own sequence of points. */
  readonly id: string;
  /** Path on the machine where the repository is. */
  readonly folder: string;
  /** Shown to admins: its folder, `ssh://USER@MACHINE/FOLDER`, `disk://NAME` or `vault://NAME`. */
  readonly name: string;
  /** True if its images are files on this host, which QEMU can open. */
  readonly isHere: boolean;
  /**
   * The place with which every host of the cluster can open it, for VMs that run from it. Undefined if it is a
   * folder of this host, whose images VMs read as files.
   */
  readonly address?: string;
  /** UUIDs of the VMs that have a folder in the repository. */
  vms(): Promise<string[]>;
  /** Names of all points of a VM, good or not, oldest first. */
  pointNames(uuid: string): Promise<string[]>;
  /** Reads a small file of a point. Rejects with the error of the file system. */
  read(at: PointPlace, file: string): Promise<Buffer>;
  /** Writes one of the files beside a point that may change; null removes it. */
  note(at: PointPlace, note: Note, bytes: Buffer | null): Promise<void>;
  /** Must be called before a point is deleted or merged away, or the cluster reports its loss. Never rejects. */
  willDelete?(at: PointPlace): Promise<void>;
  /** Only in a vault. */
  sealOf?(at: PointPlace): Promise<SealView>;
  openDisk(disk: StoredDisk): Promise<DiskReader>;
  /**
   * Reads a whole disk on the machine where it is stored, and rejects unless every block is what was backed
   * up. `onRead` gets the number of bytes just read.
   */
  verify(disk: StoredDisk, options: VerifyOptions): Promise<void>;
}

export interface VerifyOptions {
  signal: AbortSignal;
  onRead: (bytes: number) => void;
  /** The same object for all disks of one verification of a VM. A vault then reads what their points share only once. */
  run?: object;
}

/**
 * Restore points in a folder, either on this host (`folder/folderRepository.ts`) or on another machine
 * (`../remote`). The repository knows no keys: the host that uses it checks signatures and signs.
 */
export interface Repository extends ReadableRepository {
  /** Rejects with `not-found` if the repository is not mounted any more. */
  room(): Promise<Room>;
  /** As the machine that has the folder sees it. Undefined on embedded hosts. */
  encryption?(): Promise<StorageEncryption | undefined>;
  /** Writes these bytes to stable storage and removes them again, which shows whether and how fast that works. */
  tryWriting(bytes: Buffer): Promise<void>;
  /** Removes a point. Does nothing if it is already gone. */
  remove(at: PointPlace): Promise<void>;
  uses(): Promise<PointUse[]>;
  /**
   * Protects a point from deletion while this VM reads from it. Resolves with false if it was protected
   * already.
   */
  noteUse(at: PointPlace, user: PointUse['user']): Promise<boolean>;
  /** `user`: UUID of the VM. */
  endUse(at: PointPlace, user: string): Promise<void>;
  /**
   * Takes a place for a VM in the queue of the backups that are written here, or renews it: otherwise it is lost
   * after some minutes. `writer`: who writes a restore point of the VM now, or is about to. Others see it until it ends.
   */
  takeTurn(vm: string, writer?: string): Promise<Turn>;
  /** Gives up the place. With `writer`, only this writer ends, and the VM keeps its place. */
  endTurn(vm: string, writer?: string): Promise<void>;
  /**
   * Counts how many blocks differ between each hash list and the one before it, in each of `parts` equal
   * parts.
   */
  changes(
    lists: readonly string[],
    part: { first: number; blocks: number; parts: number },
  ): Promise<number[][]>;
  begin(uuid: string, options: DraftOptions): Promise<Draft>;
  /** Does now what takes longest in the next `begin` with these disks, which are of one point. */
  cloneAhead(last: readonly StoredDisk[]): Promise<void>;
  /** Undefined on embedded hosts, whose points are all whole, and if another machine runs an earlier release. */
  readonly merging?: Merging | undefined;
  /** True if the program on another machine is of an earlier release, which knows only manifests of format 1. */
  readonly knowsOnlyFormat1?: boolean;
}

/** The steps of `mergePoint`. Only for the one who has the turn to write for the VM. */
export interface Merging {
  /**
   * Marks a point as deleted, and moves its images together with those of the one point that builds on it, into the folder
   * of that one. `disks`: of that one. Resolves with those that have become raw images.
   */
  fold(at: PointPlace, disks: readonly StoredDisk[], options: MergeOptions): Promise<{ nowRaw: string[] }>;
  /** Replaces a manifest. */
  revise(at: PointPlace, manifest: Buffer, signatures: { before: string; after: string }): Promise<void>;
}

export interface MergeOptions {
  signal: AbortSignal;
  /** `share`: 0 to 1. */
  onProgress: (share: number) => void;
}

/** The name of the manifest in a folder that is only a part of later points: a deleted point, or a slice of a long backup. */
export const partManifest = 'part.json';

/** No VM runs from a vault. */
export const usesIn = async (repository: ReadableRepository | Repository): Promise<PointUse[]> =>
  'uses' in repository ? await repository.uses() : [];

/** Throws `unsupported` for a vault. */
export function writable(repository: ReadableRepository | Repository): Repository {
  if ('uses' in repository) return repository;
  throw notInVault(repository.name);
}

export const notInVault = (name: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `That is not possible with ${name}.`,
    cause: 'A vault only takes copies, keeps each until its date, and is too slow to run a VM from.',
    remedy:
      'Its points can be verified, test-booted, browsed, copied, and restored completely before the VM starts.',
  });

export interface Room {
  size: number;
  free: number;
  /** True if files can share blocks, so that each point is complete by itself. */
  clones: boolean;
  /** Why nothing can be written there now. It can be read all the same. */
  unwritable?: ErrorInfo | undefined;
}

/** Files of a point that may change. All others do only in a merge. */
export const notes = ['manifest.hmac', 'keep', 'verified.json', 'boot.json', 'screen.png'] as const;
export type Note = (typeof notes)[number];

/** Undefined if the file does not exist. */
export async function readNote(
  repository: Pick<Repository, 'read'>,
  at: PointPlace,
  note: Note,
): Promise<Buffer | undefined> {
  try {
    return await repository.read(at, note);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** A disk of a point with all its files, as named in a trusted manifest. */
export interface StoredDisk {
  /** Name of the point. */
  point: string;
  target: string;
  size: number;
  image: ImageFile;
  hashes: { path: string } & Omit<ManifestDisk['hashes'], 'file'>;
}

export interface DiskReader extends Pick<Image, 'size' | 'read' | 'close'> {
  pace?: Pace;
  /** Announces the ranges of bytes that will be read next, in this order. A vault then downloads ahead. */
  expect?(ranges: readonly Range[]): void;
  /**
   * Only a vault has this. After the call, `read` and `hashes` leave out what is damaged or gone, and give
   * what lies below it. Only the hashes of the blocks then tell what is wrong.
   */
  skipDamage?(): void;
  /** Hashes as stored there, unchecked. Beyond the end of the list they are zeros. */
  hashes(firstBlock: number, count: number): Promise<Buffer>;
}

export interface NoBase {
  why: string;
}

export interface DraftOptions {
  /** Disks of the last point, on which the new one builds. */
  last: readonly StoredDisk[];
  /** How many images may build on each other, if there is room for a new whole one. */
  longestChain: number;
  /** Whether blocks of qcow2 images are compressed. */
  compresses: boolean;
  signal: AbortSignal;
}

export interface DraftDisk {
  sink: BlockSink;
  /**
   * Resolves when the disk is complete and on stable storage. Without this call, the point does not get the disk. With
   * the `kind` of its hashes, their list gets the sums of format 2.
   */
  finish(kind?: HashKind): Promise<WrittenDisk>;
}

/**
 * A restore point that is being made. It is in a hidden folder, and one rename publishes it when it is
 * complete. So an interrupted run never affects existing points.
 */
export interface Draft {
  /** For each disk of the last point, its size, or why the new point cannot build on it. */
  readonly bases: ReadonlyMap<string, { size: number } | NoBase>;
  /** Starts the image of a disk with its content in the last point, or with zeros. */
  disk(target: string, size: number): Promise<DraftDisk>;
  /** A free name for a point made at this time (Unix milliseconds). */
  freeName(at: number): Promise<string>;
  /** Adds a small file. */
  add(path: string, bytes: Buffer): Promise<void>;
  publish(name: string): Promise<void>;
  /** Removes the unfinished point. Does nothing after `publish`. */
  abandon(): Promise<void>;
}

export interface Turn {
  /** How many backups are ahead of this one, those in progress included. */
  ahead: number;
  /** Who else writes a restore point of the VM, or has died. Only for a writer. */
  others?: OtherWriter[] | undefined;
}

/** A VM that was started directly from a restore point, and reads from it until its disks are copied. */
export interface PointUse {
  /** `cluster`: one of its hosts has the VM. Absent if the VM's host belongs to none, or noted this long ago. */
  user: { uuid: string; name: string; cluster?: ClusterHosts | undefined };
  /** Folder of the point. */
  point: string;
  /** Path of the file that records the use. */
  mark: string;
}

export interface OtherWriter {
  writer: string;
  /** The time of its file, which changes as long as the writer is there. Not to be compared with a clock. */
  sign: number;
}
