import { randomUUID } from 'node:crypto';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { MinimeError } from '../../../contract/errors.ts';
import { DISPATCH_PROTOCOL } from '../../../contract/host-api/dispatchProtocol.ts';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import { type Ballot, ballotSchema } from '../../../contract/vm/copies.ts';
import { notMounted } from '../../adapters/linux/quorum-disk/diskErrors.ts';
import { checkWritable, claimDisk } from '../../adapters/linux/quorum-disk/diskFiles.ts';
import { gone } from '../../cluster/quorum-disk/homeDisk.ts';
import { runRecordFile } from '../../cluster/quorum-disk/runRecord.ts';
import { markSynced, readLastSync } from '../../cluster/quorum-disk/syncMark.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { configOf, type Host, nodeNameOf } from '../../host.ts';
import { type FolderMounts, type QuorumDisks } from '../../ports/quorumDisks.ts';
import { writeAtomically, writeUntilReboot } from '../../util/atomicFile.ts';
import { mkdir, readFile, rm, stat } from '../../util/files.ts';
import { isMissing, namesIn, readJsonIfExists } from '../../util/filesIfThere.ts';
import { noBallot } from '../register/entry.ts';
import { hasMissedPartner, isMajority, type Poll, poll } from '../voters.ts';
import { answering, fileFrom, mirrorListOn } from './fetchMirrors.ts';
import {
  type DiskContent,
  isLaterContent,
  type MirrorList,
  mostAtOnce,
  nameOfContent,
  signMirrorList,
  storedDiskFile,
} from './mirrorFiles.ts';
import { keepUnsentRecord, unsentRecord } from './unsentRecords.ts';

/*
 * This file is the holder's side of a copied quorum disk, which a cluster without shared storage has instead
 * of a real disk. The holder works in a folder in memory, and every host keeps a mirror of that folder on its
 * system disk (`mirrorFiles.ts`). A change counts once a majority of the mirrors has it.
 *
 * To mount is to have a majority refuse all earlier holders, and to fill the folder from the latest mirror.
 * To publish is to send the folder to the mirrors. Each mount has a ballot, which ranks it above earlier
 * ones.
 */

/** What the holder has last sent of a quorum disk. It is kept in a file beside the working folder. */
const sentSchema = z.object({
  ballot: ballotSchema,
  /** Counts the contents that this mount has sent. The first has the number 1. */
  number: z.number(),
  /** The hash of each file, by its path. */
  files: z.record(z.string(), z.string()),
  syncedAt: z.number().nullable(),
  /** The members that have stored this content. Empty unless they are a majority. */
  told: z.array(z.string()),
});
type Sent = z.infer<typeof sentSchema>;

const mostTakeOverTries = 5;

/** The folder in memory in which the holder keeps the files of the quorum disk of `home`. */
export const workingFolder = ({ paths }: Pick<Host, 'paths'>, home: string): string =>
  join(paths.run, 'disks', home);

class CopiedDisks implements QuorumDisks {
  readonly folderOf: QuorumDisks['folderOf'];
  readonly mounted: QuorumDisks['mounted'];
  readonly usage: QuorumDisks['usage'];
  readonly #host: Host;
  readonly #mounts: FolderMounts;

  constructor(host: Host, mounts: FolderMounts) {
    this.#host = host;
    this.#mounts = mounts;
    this.folderOf = (home) => mounts.folderOf(home);
    this.mounted = () => mounts.mounted();
    this.usage = (home) => mounts.usage(home);
  }

  mount(home: string): Promise<void> {
    return this.#withSendingLock(home, async () => {
      if (await this.#isMounted(home)) return;
      const host = this.#host;
      const folder = workingFolder(host, home);
      const { clusterId, nodeName } = await configOf(host);
      const { ballot, content, voters } = await this.#takeOver(home);
      const { files = {}, syncedAt = null } = content ?? {};
      await fillWorkingFolder(host, home, files, voters);
      // The last holder may have left a later run record in the CIB, because no majority had stored it.
      const laterRecord = content && (await unsentRecord(host, home, content));
      if (laterRecord !== undefined) await writeAtomically(join(folder, runRecordFile), laterRecord);
      if (syncedAt !== null) await markSynced(folder, syncedAt);
      await claimDisk(
        folder,
        { format: 1, clusterId, home },
        { format: 1, node: nodeName, mmpHostname: nodeName, mountedAt: host.clock.now() },
      );
      // Only a minority may have had this content, and nobody may act on what the next holder could miss. So
      // a majority must store it before the disk is attached. The number 0 says that this mount has sent
      // nothing yet.
      await this.#send(home, { ballot, number: 0, files, syncedAt, told: [] });
      await this.#mounts.attach(home, folder);
    });
  }

  async unmount(home: string): Promise<void> {
    // The disk must be free for its next holder in any case. No writer was told that these changes count.
    if (await this.#isMounted(home))
      await this.publish(home).catch((error: unknown) =>
        this.#host.log.warn({ error, home }, 'cannot pass on the last changes of a quorum disk'),
      );
    await this.#withSendingLock(home, async () => {
      await this.#mounts.detach(home);
      await rm(workingFolder(this.#host, home), { recursive: true, force: true });
    });
  }

  async canUse(): Promise<boolean> {
    const asked = await poll(this.#host, 'members', (other) =>
      this.#host.peers.call(other, 'hello', { protocol: DISPATCH_PROTOCOL }, answering),
    );
    return isMajority(asked) && !(await hasMissedPartner(this.#host, asked));
  }

  async check(home: string): Promise<void> {
    if (!(await this.#isMounted(home))) throw notMounted(home);
    await checkWritable(this.folderOf(home));
  }

  publish(home: string): Promise<void> {
    return this.#withSendingLock(home, async () => {
      const last = (await this.#isMounted(home))
        ? await readJsonIfExists(`${workingFolder(this.#host, home)}.json`, sentSchema)
        : undefined;
      if (last === undefined) throw gone(home);
      await this.#send(home, last);
    });
  }

  /**
   * Has a majority refuse all earlier holders. Resolves with the new ballot, the hosts that have voted, and
   * the latest content in their mirrors.
   */
  async #takeOver(
    home: string,
  ): Promise<{ ballot: Ballot; content: DiskContent | undefined; voters: string[] }> {
    const host = this.#host;
    // Our own mirror gives only a first guess of the epoch. If that is too low, the answers correct it.
    let { epoch } =
      (await mirrorListOn(host, await nodeNameOf(host), home).catch(() => undefined))?.promised ?? noBallot;
    for (let tries = 1; ; tries++) {
      // An absent host may know ballots that no voter does, and would refuse this holder when it returns. So
      // the epoch is at least the present time, which outranks those ballots. A wrong clock loses only that
      // advantage.
      const ballot = { epoch: Math.max(epoch + 1, Math.floor(host.clock.now())), writer: randomUUID() };
      // Each host returns its mirror's list, and promises our ballot unless it has promised a higher one.
      const asked = await poll(host, 'members', (other) => mirrorListOn(host, other, home, ballot));
      if (isMajority(asked) && (await hasMissedPartner(host, asked))) throw mayBeOld(home, asked);
      const lists = [...asked.answers.values()];
      epoch = Math.max(ballot.epoch, ...lists.map((list) => list?.promised.epoch ?? 0));
      const haveAllPromised = lists.every((list) => list?.promised.writer === ballot.writer);
      if (isMajority(asked) && haveAllPromised)
        return { ballot, voters: [...asked.answers.keys()], content: latestContentOf(lists) };
      if (tries === mostTakeOverTries) throw noMajorityFor(home, asked);
      // A host that has just booted is a member before it answers calls.
      if (!isMajority(asked)) await host.clock.sleep(2000);
    }
  }

  /**
   * Sends the working folder to the mirrors of the members, unless all of them have this content already.
   * Rejects with `storage` unless a majority has stored it.
   */
  async #send(home: string, { told, ...last }: Sent): Promise<void> {
    const host = this.#host;
    const folder = workingFolder(host, home);
    const byPath = await filesBelow(folder);
    const present = {
      ...last,
      files: Object.fromEntries([...byPath].map(([path, { name }]) => [path, name])),
      syncedAt: await readLastSync(folder),
    };
    const countsAlready = isSameJson(present, last) && told.length > 0;
    if (countsAlready && (await onlineMembers(host.engine)).every((name) => told.includes(name))) return;

    const content = { ...present, number: last.number + 1 };
    const noteSent = (storedBy: string[]): Promise<void> =>
      writeUntilReboot(`${folder}.json`, JSON.stringify({ ...content, told: storedBy }));
    const parcel = {
      home,
      signed: await signMirrorList(host, { format: 1, home, promised: last.ballot, content }),
      byName: new Map([...byPath.values()].map(({ name, bytes }) => [name, bytes])),
      sentBefore: new Set(Object.values(last.files)),
    };
    // The number is noted before sending, so that it is never used twice, even if this process ends now. No
    // host has stored the content yet, so the list is empty.
    await noteSent([]);
    const asked = await poll(host, 'members', (other) => sendToMirror(host, other, parcel));
    if (isMajority(asked)) return await noteSent([...asked.answers.keys()]);

    // No majority has the content, but this host goes on starting and stopping its VMs. A failover needs its
    // latest run record, so that record is kept in the CIB instead.
    const runRecord = byPath.get(runRecordFile)?.bytes.toString();
    // A new mount has changed nothing yet, and must not replace what the last mount has kept in the CIB.
    const isMounting = last.number === 0;
    if (runRecord !== undefined && !isMounting && home === (await nodeNameOf(host)))
      await keepUnsentRecord(host, home, { ...content, signed: runRecord }, asked);
    throw noMajorityFor(home, asked);
  }

  async #isMounted(home: string): Promise<boolean> {
    return (await this.mounted()).some((disk) => disk.home === home);
  }

  #withSendingLock(home: string, work: () => Promise<void>): Promise<void> {
    return this.#host.exclusively(`mount-${home}.sending`, work, 40);
  }
}

const latestContentOf = (lists: readonly (MirrorList | undefined)[]): DiskContent | undefined =>
  lists
    .map((list) => list?.content)
    .reduce((latest, each) => (isLaterContent(each, latest) ? each : latest), undefined);

/**
 * Makes the working folder anew with these files, which are given as hashes by path. Each comes from this
 * host's mirror, or else from that of one of the `voters`.
 */
async function fillWorkingFolder(
  host: Host,
  home: string,
  files: DiskContent['files'],
  voters: readonly string[],
): Promise<void> {
  const folder = workingFolder(host, home);
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const [path, name] of Object.entries(files)) {
    const bytes = (await storedDiskFile(host, home, name)) ?? (await fileFrom(host, voters, home, name));
    await mkdir(dirname(join(folder, path)), { recursive: true, mode: 0o700 });
    // A file that is damaged in every mirror is written empty, and is then reported like a damaged file on
    // any other quorum disk.
    await writeAtomically(join(folder, path), bytes ?? Buffer.alloc(0));
  }
}

/** One content of a quorum disk, ready to be sent. The name of a file is the hash of its bytes. */
interface Parcel {
  home: string;
  /** The signed list of the files. */
  signed: string;
  byName: ReadonlyMap<string, Buffer>;
  /** The names of the files that the previous content had too, so that a mirror probably has them. */
  sentBefore: ReadonlySet<string>;
}

/** Resolves once the mirror on `other` has the whole content. Rejects if it has promised a later holder. */
async function sendToMirror(host: Host, other: string, parcel: Parcel): Promise<void> {
  const { home, signed, byName, sentBefore } = parcel;
  // The first call brings the files that are new. Each answer names those that the mirror still lacks.
  let toSend = [...byName.keys()].filter((name) => !sentBefore.has(name));
  // Each later call brings at least one file, so a mirror that needs more calls makes no progress.
  for (let calls = 0; calls <= byName.size; calls++) {
    const files = firstBatch(toSend.flatMap((name) => byName.get(name) ?? []));
    const { isOutvoted, lacking } = await host.peers.call(
      other,
      'diskCopy.store',
      { home, signed, files },
      answering,
    );
    if (isOutvoted) break;
    if (lacking.length === 0) return;
    toSend = lacking;
  }
  throw new MinimeError({
    kind: 'conflict',
    message: `By what ${other} knows, another host has taken it over. If that lasts, reboot the host that has it mounted.`,
  });
}

/** Returns as many of the first files as fit into one call, but at least one, in base64. */
function firstBatch(all: readonly Buffer[]): string[] {
  const batch: string[] = [];
  let size = 0;
  for (const bytes of all) {
    size += bytes.length;
    if (size > mostAtOnce && batch.length > 0) break;
    batch.push(bytes.toString('base64'));
  }
  return batch;
}

/**
 * Reads the files of a working folder by path, each with the hash that names it in a mirror. Leaves out files
 * that are being written, `monitor`, which only tests the disk, and `holder` and `synced`, which each mount
 * makes anew.
 */
async function filesBelow(
  folder: string,
  below = '',
  found = new Map<string, { name: string; bytes: Buffer }>(),
): Promise<typeof found> {
  for (const entry of (await namesIn(join(folder, below))).sort()) {
    const path = below + entry;
    const isBeingWritten = entry.startsWith('.') || entry.endsWith('.new') || path === 'tmp';
    if (isBeingWritten || ['monitor', 'holder', 'synced'].includes(path)) continue;
    try {
      if ((await stat(join(folder, path))).isDirectory()) {
        await filesBelow(folder, `${path}/`, found);
      } else {
        const bytes = await readFile(join(folder, path));
        found.set(path, { bytes, name: nameOfContent(bytes) });
      }
    } catch (error) {
      // A writer may delete a file after it was listed. That writer publishes the disk again.
      if (!isMissing(error)) throw error;
    }
  }
  return found;
}

/**
 * Refuses a mount on one of two hosts that has missed its partner. What this host wrote would replace what
 * the partner knows.
 */
const mayBeOld = (home: string, { silent }: Poll<unknown>): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `The definitions of ${home} may be old here: this host has not fetched them since it joined, and the other one is silent.`,
    cause: `Bring it back. If it is off for good, run "vmcl confirm-off ${[...silent.keys()].join()}".`,
  });

const noMajorityFor = (home: string, { silent }: Poll<unknown>): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The definitions of ${home} cannot be saved on a majority of the hosts.`,
    cause: [...silent]
      .map(([name, why]) => (why.startsWith(name) ? why : `${name}: ${why}`))
      .sort()
      .join(' '),
    remedy: 'Check that the hosts can call each other ("vmcl peers"), and that their system disks have room.',
  });

/** Gives a host copied quorum disks in place of those on shared storage. */
export function useCopiedDisks(host: Host, mounts: FolderMounts): void {
  host.quorumDisks = new CopiedDisks(host, mounts);
}
