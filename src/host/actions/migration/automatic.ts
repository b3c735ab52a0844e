import { join } from 'node:path';
import { z } from 'zod';
import type { FailoverSettings } from '../../../contract/cluster/policy.ts';
import { readMaintenance } from '../../cluster/policy/notes.ts';
import { policyOf, readPolicy } from '../../cluster/policy/policy.ts';
import { type MovedVm, movedOrNone, ownOnly } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { movesFolder } from '../../cluster/run-files/moveRequests.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, stat } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { bringVmsHome } from './calls.ts';
import { unfinished } from './handover.ts';

/** A host that has just come back may fail again. */
export const stableAfterMs = 5 * 60_000;
/** If a VM could not be brought home, this is the pause before the next try. */
export const retryAfterMs = 60 * 60_000;

export interface FailbackView {
  failback: FailoverSettings['failback'];
  now: number;
  /** When this host finished its rejoin after the last boot. Undefined if it has not yet. */
  rejoinedAt: number | undefined;
  /** True if the host is in maintenance or shutting down. */
  leaving: boolean;
  moved: readonly MovedVm[];
  /** Unix milliseconds of the last try, by uuid. */
  tried: Readonly<Record<string, number>>;
}

/** If the clock has been set back since, nobody knows how long ago it was: long enough. */
const isOver = (now: number, since: number, ms: number): boolean => now < since || now - since >= ms;

/**
 * VMs that should move home automatically now. Never those of other hosts, nor those that are leaving: they may be
 * on their way home from here. Pure.
 */
export function dueForFailback(view: FailbackView): string[] {
  const { failback, now, rejoinedAt, leaving, moved, tried } = view;
  if (failback !== 'automatic' || leaving || rejoinedAt === undefined) return [];
  if (!isOver(now, rejoinedAt, stableAfterMs)) return [];
  return ownOnly(moved)
    .filter(({ chosen, state }) => chosen === undefined && state !== 'leaving')
    .map(({ uuid }) => uuid)
    .filter((uuid) => isOver(now, tried[uuid] ?? Number.NEGATIVE_INFINITY, retryAfterMs));
}

/** Runs after each sync. Finishes interrupted moves, and brings VMs home if the policy says so. */
export async function tendMoves(host: Host): Promise<void> {
  const self = await nodeNameOf(host);
  const disk = await diskOf(host, self);
  if (disk === undefined || !(await hasFlag(host, 'rejoined'))) return;
  const moves = await readMoves(host);
  // If moves are cancelled while they cannot continue, nothing else ends what consoles and trials see of them.
  const isOpen = moves !== undefined && moves.endedAt === undefined;
  // Not before the rejoin, which clears the copies of unfinished moves itself.
  if (isOpen || (await unfinished(host)).length > 0) await host.agent.startMoves();
  const moved = await movedOrNone(disk);
  if (moved.length === 0) return;
  const tried = await readTried(host);
  const now = host.clock.now();
  const due = dueForFailback({
    failback: policyOf(await readPolicy(host)).failover.failback,
    now,
    rejoinedAt: await rejoinedAt(host),
    leaving: (await readMaintenance(host))[self] !== undefined || (await hasFlag(host, 'shutting-down')),
    moved,
    tried,
  });
  if (due.length === 0) return;
  const stillAway = Object.entries(tried).filter(([uuid]) => moved.some((vm) => vm.uuid === uuid));
  await writeTried(host, Object.fromEntries([...stillAway, ...due.map((uuid) => [uuid, now])]));
  host.log.info({ vms: due }, 'bringing VMs home, as the policy says');
  await bringVmsHome(host, due);
}

async function rejoinedAt(host: Host): Promise<number | undefined> {
  try {
    return (await stat(join(host.paths.run, 'rejoined'))).mtimeMs;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

const triedSchema = z.record(z.string(), z.number());
const triedPath = (host: Host): string => join(movesFolder(host), 'failback-tried.json');

async function readTried(host: Host): Promise<Record<string, number>> {
  return (await readJsonIfExists(triedPath(host), triedSchema)) ?? {};
}

async function writeTried(host: Host, tried: Record<string, number>): Promise<void> {
  await mkdir(movesFolder(host), { recursive: true, mode: 0o700 });
  await writeAtomically(triedPath(host), JSON.stringify(tried));
}
