import {
  hasFailed,
  hasPassed,
  type LockProof,
  lockProofOf,
  offers,
} from '../../../../contract/vmware/probe.ts';
import type { KnownVmwareHost } from '../../../../contract/vmware/vmwareSettings.ts';
import { type Datastore, takesFiles, type VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../../../util/units.ts';
import { datastoresInUse, usableDatastores } from '../datastores.ts';

/* Decides what to probe when, and what a new result means for the earlier ones. Pure. */

export interface ProbedHost {
  known: KnownVmwareHost;
  /** What it last said. */
  state: VmwareState;
  /** It answers, and can start a VM. */
  isReady: boolean;
}

export interface DueProbe {
  /** False: only locks. */
  isFull: boolean;
  /** The datastores whose locks are to be tried, each with another host that has it. */
  pairs: { host: string; datastore: string }[];
}

/** After a failure, whose cause may have passed. For locks it doubles, up to a day. */
const retryMs = 30 * minuteMs;
const mostRetryMs = 48 * retryMs;

const sharersOf = (
  { known }: ProbedHost,
  all: readonly ProbedHost[],
  test: (one: Datastore) => boolean,
): ProbedHost[] =>
  all.filter((other) => other.known.name !== known.name && other.state.datastores.some(test));

const holdsVms = (all: readonly ProbedHost[], id: string): boolean =>
  all.some(({ state }) => datastoresInUse(state).has(id));

function needsFullProbe({ known: { probe, probeWanted }, state }: ProbedHost, now: number): boolean {
  if (probe === undefined || probeWanted === true || probe.build !== state.build) return true;
  if (!offers(probe, 'backup') || !offers(probe, 'restore')) return Math.abs(now - probe.at) >= retryMs;
  return (hasFailed(probe, 'chain') || hasFailed(probe, 'off')) && Math.abs(now - probe.at) >= mostRetryMs;
}

function needsLockProbe({ known, state }: ProbedHost, datastore: Datastore, now: number): boolean {
  const tried = lockProofOf(known.probe, datastore)?.tried;
  if (tried === undefined || tried.build !== state.build) return true;
  return (
    tried.failures > 0 &&
    Math.abs(now - tried.at) >= Math.min(mostRetryMs, retryMs * 2 ** (tried.failures - 1))
  );
}

/** Locks are tried on each shared datastore with VMs of any host, so that they are known before an admin protects it. */
export function dueProbe(host: ProbedHost, all: readonly ProbedHost[], now: number): DueProbe | undefined {
  const { probe } = host.known;
  const isFull = needsFullProbe(host, now);
  // A host that has failed gets a whole probe soon.
  if (!isFull && !(offers(probe, 'backup') && offers(probe, 'restore'))) return undefined;
  const ready = all.filter(({ isReady }) => isReady);
  const shared = usableDatastores(host.state).flatMap((datastore) => {
    if (!isFull && !needsLockProbe(host, datastore, now)) return [];
    const others = sharersOf(
      host,
      ready,
      (one) => one.id === datastore.id && one.type === datastore.type && takesFiles(one),
    );
    const failures = lockProofOf(probe, datastore)?.tried?.failures ?? 0;
    // The fault may be that of the other host.
    const second = others[failures % others.length];
    return second === undefined ? [] : { host: second.known.name, datastore: datastore.id };
  });
  const inUse = shared.filter(({ datastore }) => holdsVms(all, datastore));
  const wasAlone =
    (probe?.locks ?? []).length === 0 && !hasPassed(probe, 'lock') && !hasFailed(probe, 'lock');
  if (isFull || (wasAlone && shared.length > 0))
    return { isFull: true, pairs: inUse.length > 0 ? inUse : shared.slice(0, 1) };
  return inUse.length > 0 ? { isFull: false, pairs: inUse } : undefined;
}

/** A probe of release 0.3.0 counted for all datastores. Each keeps that until it has been tried itself. */
function proofsSoFar(host: ProbedHost, all: readonly ProbedHost[]): LockProof[] {
  const { probe } = host.known;
  if (probe?.locks !== undefined || !offers(probe, 'failover')) return probe?.locks ?? [];
  return host.state.datastores
    .filter(({ id }) => holdsVms(all, id) && sharersOf(host, all, (one) => one.id === id).length > 0)
    .map(({ id, name, type }) => ({ datastore: id, name, type, proved: true }));
}

/** A try that merely fails takes no protection away: its cause may be the very outage that needs the failover. */
export function mergedProofs(
  host: ProbedHost,
  all: readonly ProbedHost[],
  fresh: readonly LockProof[],
): LockProof[] {
  // A datastore without VMs is not tried again, so its failure would stay for ever.
  const kept = proofsSoFar(host, all).filter(({ datastore, proved }) => proved || holdsVms(all, datastore));
  const proofs = new Map(kept.map((proof) => [proof.datastore, proof]));
  for (const proof of fresh) {
    const { datastore, type, proved, tried } = proof;
    const before = proofs.get(datastore);
    if (proved || tried === undefined || before?.type !== type) proofs.set(datastore, proof);
    else {
      const failures = (before.tried?.failures ?? 0) + 1;
      proofs.set(datastore, {
        ...proof,
        proved: before.proved && !tried.refuted,
        tried: { ...tried, failures },
      });
    }
  }
  return [...proofs.values()];
}
