import { z } from 'zod';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { pause } from '../../../../util/time.ts';
import type { Host } from '../../../host.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { ClusterEngine } from '../../../ports/clusterEngine.ts';

const documentName = 'failover-lock';
/**
 * The lock is a document in the CIB. It names the host that has it (`owner`), that host's failover (`id`),
 * and the homes whose quorum disks it was taken for. `at` is in Unix milliseconds.
 */
export const lockSchema = z.object({
  owner: z.string(),
  id: z.string(),
  homes: z.array(z.string()),
  at: z.number(),
});
type LockContent = z.infer<typeof lockSchema>;
/** The pause between two tries while another owner has the lock. */
const retryMs = 1000;

type Engine = Pick<ClusterEngine, 'state' | 'documents' | 'createDocument' | 'removeDocument'>;

export interface ClusterLockOptions {
  engine: Engine;
  clock: Clock;
  signal: AbortSignal;
  /** Called with the owner that we wait for, and with undefined when the wait is over. */
  onWait: (owner: string | undefined) => void;
}

/**
 * Takes the lock that lets only one failover plan at a time in the whole cluster, so that two owners do not
 * allocate the same memory. Resolves with a function that releases the lock, or with undefined if `signal` is
 * aborted first.
 *
 * An existing lock is void, and is removed, if its owner is no longer a member, if all quorum disks that it
 * was taken for are mounted elsewhere, or if it cannot be parsed. A lock of this very host is void too, so
 * the caller must first make sure, with `takeTurn`, that no other round of this host has the lock.
 */
export async function takeClusterLock(
  mine: Omit<LockContent, 'at'>,
  { engine, clock, signal, onWait }: ClusterLockOptions,
): Promise<(() => Promise<void>) | undefined> {
  const text = JSON.stringify({ ...mine, at: clock.now() } satisfies LockContent);
  while (!signal.aborted) {
    if (await engine.createDocument(documentName, text)) {
      onWait(undefined);
      return () => engine.removeDocument(documentName, text);
    }
    const existingText = (await engine.documents(documentName)).get(documentName);
    // The document is gone if its owner has released the lock meanwhile.
    if (existingText === undefined) continue;
    const existing = parse(existingText);
    if (existing === undefined || existing.owner === mine.owner || (await isAbandoned(engine, existing))) {
      // The document is removed only if it still has this text, so a lock that was taken since is spared.
      await engine.removeDocument(documentName, existingText);
      continue;
    }
    onWait(existing.owner);
    await pause(clock, retryMs, { signal });
  }
  return undefined;
}

/**
 * Removes a lock of this host whose process has died, as in a power cut. Other owners cannot tell such a lock
 * from one in use, and would wait until this host plans again. `known` is the engine, but it may answer from
 * its last known state, so that the usual look starts no tool.
 */
export async function removeLeftLock(host: Host, known: Engine, self: string): Promise<void> {
  const ownLockIn = async (engine: Engine): Promise<string | undefined> => {
    const text = (await engine.documents(documentName)).get(documentName);
    return text !== undefined && parse(text)?.owner === self ? text : undefined;
  };
  // A change without quorum could make this host's CIB look newer than that of the majority.
  const { engine, quorate } = await known.state();
  if (engine !== 'running' || !quorate || (await ownLockIn(known)) === undefined) return;
  const remove = async (): Promise<void> => {
    const text = await ownLockIn(host.engine);
    if (text === undefined) return;
    await host.engine.removeDocument(documentName, text);
    host.log.info({}, 'removed the cluster lock that an earlier failover or rejoin of this host had left');
  };
  // A round has this host's turn for as long as it has the lock, and the turn ends with its process.
  await host.exclusively('planning', remove, 0).catch((error: unknown) => {
    if (toErrorInfo(error).kind !== 'busy') throw error;
  });
}

/** True if the lock's owner is not online, or if all quorum disks of the lock are mounted on other hosts. */
async function isAbandoned(engine: Engine, { owner, homes }: LockContent): Promise<boolean> {
  const { members, quorumDisks } = await engine.state();
  const member = members.find(({ name }) => name === owner);
  if (member?.online !== true) return true;
  // If the engine does not know where a disk is, the owner may still have it.
  const isMountedElsewhere = (home: string): boolean => {
    const disk = quorumDisks.find((each) => each.home === home);
    return disk?.state === 'mounted' && disk.mountedOn !== owner;
  };
  return homes.every(isMountedElsewhere);
}

function parse(text: string): LockContent | undefined {
  try {
    return lockSchema.safeParse(JSON.parse(text)).data;
  } catch {
    // The caller treats a lock that cannot be parsed as void, and removes it.
    return undefined;
  }
}
