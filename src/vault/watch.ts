import pMap from 'p-map';
import { timeOf } from '../contract/backups/retention.ts';
import { dayOf } from '../contract/backups/vault.ts';
import { MinimeError } from '../contract/errors.ts';
import { type Finding } from '../contract/finding.ts';
import { limits } from '../contract/limits.ts';
import { dayMs } from '../util/units.ts';
import { count, firstOf } from '../util/words.ts';
import { parseKey, sealsFolder } from './names.ts';
import { type Listed, type ObjectStore } from './objectStore.ts';
import { readmeKey } from './readme.ts';

// Judges a vault from its listing and its locks. That needs no key of the vault, and believes nothing that the hosts report.

/** What others have written may be locked for years, so the alarm ends by itself. */
export const touchedForMs = 14 * dayMs;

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
  lockedUntil: number;
}

/** Not the probes, and not another vault in a folder of this one. */
const isGuarded = (key: string): boolean => key === readmeKey || parseKey(key) !== undefined;

/** Counts the objects that were lately overwritten or hidden. Stores list the versions of a name together, the latest first. */
export async function countTouched(listing: AsyncIterable<Listed>, now: number, since = 0): Promise<number> {
  let latest: Listed | undefined;
  let counted = '';
  let touched = 0;
  for await (const object of listing) {
    if (!object.isMarker && latest?.key !== object.key) latest = object;
    // A request whose answer was lost leaves an equal version.
    const change = object.isMarker ? object : latest?.etag === object.etag ? undefined : latest;
    if (
      change === undefined ||
      change.at < Math.max(since, now - touchedForMs) ||
      object.key === counted ||
      !isGuarded(object.key)
    )
      continue;
    counted = object.key;
    touched++;
  }
  return touched;
}

export const touchedRemedy =
  'Someone has its access key. Replace that, and the keys of the hosts. Locked points are unharmed.';

export async function watchVault(
  store: ObjectStore,
  name: string,
  rules: WatchRules,
): Promise<{ vms: WatchedVm[]; stopped: string[]; problems: Finding[] }> {
  const now = await store.now();
  const vms = (await latestPoints(store)).filter(({ uuid }) => !rules.retired.includes(uuid));
  const touched = await countTouched(store.list(''), now);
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
      title: `Someone has overwritten or hidden ${count(touched, 'object')} in the vault ${name}`,
      remedy: touchedRemedy,
    });
  return { vms, stopped, problems };
}

async function latestPoints(store: ObjectStore): Promise<WatchedVm[]> {
  const latest = new Map<string, { seal: Listed; latestAt: number }>();
  for await (const seal of store.list(sealsFolder)) {
    const { uuid, point = '' } = parseKey(seal.key) ?? {};
    if (uuid === undefined || seal.isMarker) continue;
    // A name from the future must not silence the watcher. Of the versions of a name, the first that was written counts.
    const latestAt = Math.min(timeOf(point), seal.at);
    const known = latest.get(uuid);
    const isLater = known === undefined || (latestAt - known.latestAt || seal.at - known.seal.at) > 0;
    if (isLater || known.seal.key === seal.key) latest.set(uuid, { seal, latestAt });
    if (latest.size > limits.vaultVms.value) throw tooManyVms();
  }
  return await pMap(
    latest,
    async ([uuid, { seal, latestAt }]) => ({ uuid, latestAt, lockedUntil: await store.lockedUntil(seal) }),
    { concurrency: 8 },
  );
}

const tooManyVms = (): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The vault names more than ${limits.vaultVms.value} VMs.`,
    remedy: touchedRemedy,
  });
