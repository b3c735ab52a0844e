import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { settle } from '../../../util/time.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { Clock } from '../../ports/clock.ts';
import { isLocked } from '../../util/exclusively.ts';
import { sha256 } from '../targets/repository/points/manifest.ts';
import type { OtherWriter, Repository } from '../targets/repository/repository.ts';

const renewMs = 20_000;
/** Much longer than that: NFS may show old times for a minute. A backup ends if its storage is silent for two. */
const goneMs = 180_000;
const settleMs = 10_000;
/** Who joins at the same moment has its number by then. */
const lookMs = 500;
/** Many backups take only seconds. One that gives up is asked again much later, and its place stays unused until then. */
const looks = 20;

type Work = 'backup' | 'copy' | 'merge';

interface Options {
  clock: Pick<Clock, 'sleep'>;
  /** See `writerOf`. */
  writer: string;
  signal: AbortSignal;
  /** True for another writer that is known to be dead, and need not be watched. */
  isDead?: (writer: string) => Promise<boolean>;
  /** How many backups may be written to the repository at a time, by all hosts. Default: any number. */
  maxConcurrent?: number | undefined;
}

/**
 * Names a writer of restore points. For each VM, a host runs only one backup, one copy and one merge at a time
 * (`exclusively`). So what a writer of the same name has left is from one that is dead.
 */
export async function writerOf(host: Host, work: Work): Promise<string> {
  return sha256(Buffer.from([await ownerOf(host), await nodeNameOf(host), work].join('\n'))).slice(0, 32);
}

/** An `isDead` for these kinds of work: on this host, a writer holds a lock for as long as it lives. */
export const hasDiedHere =
  (host: Host, vm: string, works: readonly Work[]) =>
  async (writer: string): Promise<boolean> => {
    for (const work of works)
      if ((await writerOf(host, work)) === writer)
        return !(await isLocked(host, work === 'backup' ? `backup-${vm}` : `backup-${work}-${vm}`));
    return false;
  };

/** The cluster of this host, or the host itself if it has none. */
export const ownerOf = async (host: Host): Promise<string> =>
  (await host.config())?.clusterId ?? (await host.machine.identity()).machineId;

/**
 * Runs `work`, which writes a restore point of this VM. Rejects with `busy` if enough others are being written, or
 * another one of the same VM. The VM then keeps its place in the queue for some minutes.
 */
export async function inTurn<T>(
  repository: Repository,
  vm: string,
  { maxConcurrent = Number.POSITIVE_INFINITY, ...options }: Options,
  work: () => Promise<T>,
): Promise<T> {
  const { clock, writer } = options;
  let { ahead } = await repository.takeTurn(vm);
  for (let look = 0; ahead >= maxConcurrent && look < looks; look++) {
    await clock.sleep(lookMs, options.signal).catch(async (error: unknown) => {
      await settle(repository.endTurn(vm), settleMs);
      throw error;
    });
    ({ ahead } = await repository.takeTurn(vm));
  }
  if (ahead >= maxConcurrent) throw queued(repository, ahead);
  await untilAlone(repository, vm, options);
  const over = new AbortController();
  const renewing = (async () => {
    while (!over.signal.aborted) {
      await clock.sleep(renewMs, over.signal);
      // If it fails, `work` reports what is wrong with the repository.
      await repository.takeTurn(vm, writer).catch(() => undefined);
    }
  })().catch(() => undefined);
  try {
    return await work();
  } finally {
    over.abort();
    // If the repository hangs, the place in the queue expires.
    await settle(
      renewing.then(() => Promise.all([repository.endTurn(vm, writer), repository.endTurn(vm)])),
      settleMs,
    );
  }
}

/**
 * Resolves when no one else writes a restore point of this VM to the repository, and rejects with `busy` if someone
 * does: a new writer removes the unfinished points of others. Network file systems have no reliable locks, and clocks
 * differ. So a writer counts as dead only if it gives no sign of life while we watch it. Whoever comes after us watches
 * us.
 */
async function untilAlone(
  repository: Repository,
  vm: string,
  { clock, writer, signal, isDead }: Omit<Options, 'maxConcurrent'>,
): Promise<void> {
  try {
    let others: OtherWriter[] = [];
    for (const other of (await repository.takeTurn(vm, writer)).others ?? []) {
      if ((await isDead?.(other.writer)) === true) await repository.endTurn(vm, other.writer);
      else others.push(other);
    }
    for (let watched = 0; others.length > 0 && watched < goneMs; watched += renewMs) {
      await clock.sleep(renewMs, signal);
      const now = (await repository.takeTurn(vm, writer)).others ?? [];
      const signs = new Map(now.map((other) => [other.writer, other.sign]));
      others = others.filter((other) => signs.has(other.writer));
      if (others.some((other) => signs.get(other.writer) !== other.sign)) throw occupied(repository);
    }
    for (const dead of others) await repository.endTurn(vm, dead.writer);
  } catch (error) {
    await settle(repository.endTurn(vm, writer), settleMs);
    throw error;
  }
}

/**
 * Gives up the place of a backup that does not wait any more. If it has waited for another backup of the same VM on this
 * host, the place belongs to that one.
 */
export async function leaveQueue(
  host: Pick<Host, 'exclusively'>,
  repository: Repository,
  vm: string,
): Promise<void> {
  const end = (): Promise<void> => repository.endTurn(vm);
  try {
    await host.exclusively(`backup-${vm}`, () => host.exclusively(`backup-copy-${vm}`, end, 0), 0);
  } catch (error) {
    if (toErrorInfo(error).kind !== 'busy') throw error;
  }
}

const occupied = ({ name }: Repository): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `Another backup or copy of this VM is being written to ${name}, or its restore points are being merged.`,
    remedy: 'Wait until that has finished.',
  });

const queued = ({ name }: Repository, ahead: number): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `This backup waits: ${ahead} ${ahead === 1 ? 'other comes' : 'others come'} first in ${name}.`,
    remedy: 'It begins when its turn comes.',
  });
