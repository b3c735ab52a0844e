import pMap from 'p-map';
import { timeOf } from '../contract/backups/retention.ts';
import { dayOf } from '../contract/backups/vault.ts';
import { MinimeError } from '../contract/errors.ts';
import { type Finding } from '../contract/finding.ts';
import { limits } from '../contract/limits.ts';
import { timeLimit } from '../util/timeLimit.ts';
import { count, firstOf } from '../util/words.ts';
import { isOfFormat2, type ParsedKey, parseKey } from './names.ts';
import { type Listed, type ObjectStore } from './objectStore.ts';
import { Touched, touchedRemedy } from './touched.ts';
import { type WatchedData, watchData } from './watchData.ts';

// Judges a vault from its listing and its locks. That needs no key of the vault, and believes nothing that the hosts report.

const mostSeals = 100_000;
/** A lock is extended every ten days, and each such seal stays for up to a year. */
const mostRenewals = 40;

export interface WatchRules {
  /** The age that the latest point of each VM may reach. */
  ageMs: number;
  /** For how long it must still be locked. 0: it need not be. */
  lockMs: number;
  /** UUIDs of VMs that are not copied any more. */
  retired: readonly string[];
  /** By UUID: VMs that must be there, with their names. */
  expected: Readonly<Record<string, string>>;
}

export interface WatchedVm {
  uuid: string;
  latestAt: number;
  /** The shortest lock of its latest seal, and of a sample of the objects that this needs. */
  lockedUntil: number;
  data: WatchedData['state'];
}

export async function watchVault(
  store: ObjectStore,
  name: string,
  rules: WatchRules,
): Promise<{ vms: WatchedVm[]; stopped: string[]; problems: Finding[] }> {
  const now = await store.now();
  const changes = new Touched(now);
  const vms = await latestPoints(store, changes, rules.retired);
  const touched = changes.count;
  const named = (uuids: readonly string[]): string =>
    firstOf(
      uuids.map((uuid) => rules.expected[uuid] ?? uuid),
      5,
    );
  const recent = new Set(vms.filter(({ latestAt }) => latestAt >= now - rules.ageMs).map(({ uuid }) => uuid));
  const stopped = [...new Set([...Object.keys(rules.expected), ...vms.map(({ uuid }) => uuid)])].filter(
    (uuid) => !recent.has(uuid),
  );
  const ending = vms.filter(({ lockedUntil }) => rules.lockMs > 0 && lockedUntil < now + rules.lockMs);
  const end = Math.min(...ending.map(({ lockedUntil }) => lockedUntil));
  const about = { severity: 'error', subject: name } as const;
  const problems: Finding[] = [];
  if (stopped.length > 0 || vms.length === 0)
    problems.push({
      ...about,
      id: 'vault-copies-stopped',
      title: `The vault ${name} has no recent copy of ${named(stopped) || 'any VM'}`,
      remedy:
        'Look at its job. If the hosts claim that they copy, an intruder may be waiting for the locks to end. If a VM is retired, tell the watcher.',
    });
  const broken = vms.filter(({ data }) => data === 'missing');
  if (broken.length > 0)
    problems.push({
      ...about,
      id: 'vault-data-missing',
      title: `In the vault ${name}, the latest copy of ${named(broken.map(({ uuid }) => uuid))} lacks data, and cannot be restored`,
      remedy:
        'Find out what deletes or damages objects there, such as a lifecycle rule. Then run "vmcl backup vault check" on a host, so that the next copy sends the data again.',
    });
  if (ending.length > 0)
    problems.push({
      ...about,
      id: 'vault-lock-ends',
      title: `In the vault ${name}, the latest copy of ${named(ending.map(({ uuid }) => uuid))} is ${end < now ? 'not locked' : `locked only until ${dayOf(end)}`}`,
      remedy: 'Hosts extend that lock while a job has the VM. Find out why they do not.',
    });
  if (touched > 0)
    problems.push({
      ...about,
      id: 'vault-touched',
      title: changes.isIntrusion
        ? `Someone has overwritten or hidden ${count(touched, 'object')} in the vault ${name}`
        : `The vault ${name} has ${count(touched, 'hidden object')}`,
      remedy: changes.remedy,
    });
  return { vms, stopped, problems };
}

/** What the names of the seals of one VM tell. */
interface SealsOfVm {
  /** It has the latest date of that point. */
  seal: Listed;
  latestAt: number;
  ids: Map<string, ParsedKey & { at: number }>;
}

async function latestPoints(
  store: ObjectStore,
  touched: Touched,
  retired: readonly string[],
): Promise<WatchedVm[]> {
  const vms = new Map<string, SealsOfVm>();
  const onSeal = (seal: Listed): void => {
    const of = parseKey(seal.key);
    if (of === undefined || seal.isMarker) return;
    // A name from the future must not silence the watcher. Of the versions of a name, the first that was written counts.
    const latestAt = Math.min(timeOf(of.point), seal.at);
    const known = vms.get(of.uuid) ?? { seal, latestAt, ids: new Map() };
    const isLater = (latestAt - known.latestAt || seal.at - known.seal.at) > 0;
    if (isLater || known.seal.key === seal.key) Object.assign(known, { seal, latestAt });
    known.ids.set(of.id, { ...of, at: seal.at });
    vms.set(of.uuid, known);
    if (vms.size > limits.vaultVms.value || known.ids.size > mostSeals) throw tooManyVms();
  };
  await touched.outsideData(store, onSeal);
  const watch = async ([uuid, { seal, latestAt, ids }]: [string, SealsOfVm]): Promise<WatchedVm> => {
    const latest = idsOfPoint(seal, [...ids.values()]);
    const { state, samples } = await watchData(
      store,
      uuid,
      { sealed: new Set(ids.keys()), latest },
      touched.watcher(),
    );
    const locks = await pMap([[seal], ...samples], async (versions) =>
      Math.max(...(await pMap(versions, (object) => store.lockedUntil(object)))),
    );
    return { uuid, latestAt, lockedUntil: Math.min(...locks), data: state };
  };
  return await pMap(
    [...vms].filter(([uuid]) => !retired.includes(uuid)),
    watch,
    { concurrency: 8 },
  );
}

/**
 * A seal that only keeps a point for longer has its name. A point that was copied again, to mend it, has two seals too.
 * Without an ID of format 2, any of them may be that of a copy which an earlier release has begun, and this one has finished.
 */
function idsOfPoint(seal: Listed, all: readonly (ParsedKey & { at: number })[]): [ParsedKey, ...ParsedKey[]] {
  const own = parseKey(seal.key) as ParsedKey;
  const named = all
    .filter(({ point }) => point === own.point)
    .sort((one, other) => other.period - one.period || other.at - one.at);
  const ofFormat2 = named.find(({ id }) => isOfFormat2(id));
  return ofFormat2 ? [ofFormat2] : [own, ...named.filter(({ id }) => id !== own.id).slice(0, mostRenewals)];
}

const tooManyVms = (): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The vault names more than ${limits.vaultVms.value} VMs, or more than ${mostSeals} points of one.`,
    remedy: touchedRemedy,
  });

/** Rejects with `unreachable` if `work` takes longer. It must end when its signal is aborted, but is not waited for. */
export async function withinDeadline<T>(ms: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const stop = new AbortController();
  const late = new MinimeError({
    kind: 'unreachable',
    message: `The vault could not be checked within ${Math.round(ms / 1000)} s.`,
    remedy: 'Check that its store answers. A large vault over a slow line needs a longer time limit.',
  });
  const expired = new Promise<never>((_resolve, reject) =>
    stop.signal.addEventListener('abort', () => reject(late)),
  );
  const limit = timeLimit(ms, () => stop.abort(late));
  try {
    return await Promise.race([work(stop.signal), expired]);
  } finally {
    limit.cancel();
    // After a failure, the listings of other VMs may still be running.
    stop.abort(late);
  }
}
