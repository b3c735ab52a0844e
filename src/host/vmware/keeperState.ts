import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import type { DispatchCallParams, DispatchCallResult } from '../../contract/host-api/dispatchProtocol.ts';
import { vmwareStateSchema } from '../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../util/units.ts';
import { makeFolder } from '../cluster/quorum-disk/room.ts';
import { seal, unseal } from '../cluster/quorum-disk/signed.ts';
import { type DiskKey, readSigned } from '../cluster/quorum-disk/signedFile.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { journalFile, localCopy, stateFile } from '../cluster/vmware-access/lastState.ts';
import { isProbeVm } from '../cluster/vmware-access/ownThings.ts';
import { pendingRestarts } from '../cluster/vmware-access/restarts.ts';
import { keeperHome, vmwareSettings } from '../cluster/vmware-access/settings.ts';
import { stopRecordFile } from '../cluster/vmware-access/stopRecord.ts';
import type { Host } from '../host.ts';
import { poll } from '../store/voters.ts';
import { rm, stat } from '../util/files.ts';
import { isMissing, namesIn } from '../util/filesIfThere.ts';
import { asCopy, writeJournalCopy } from './failover/journal.ts';
import { type StoredState, storedStateSchema } from './failover/state.ts';
import { KeptFiles, keeperDisk } from './keptFiles.ts';

/**
 * The keeper's state is what a keeper needs of its predecessor. It lies on the quorum disk, and each Linux
 * host keeps a copy on its system disk, where a single host has the original. So the state survives a new
 * home, and a cluster that grows or shrinks.
 */
const keeperStateSchema = z.object({
  journal: storedStateSchema.optional(),
  /** Each entry has the name of a VMware host, its last state, and its `KeptFiles.uuids`. */
  lastStates: z.array(
    z.tuple([z.string(), vmwareStateSchema, z.array(z.tuple([z.string(), z.string()])).optional()]),
  ),
});
type KeeperState = z.infer<typeof keeperStateSchema>;

const asking = { timeoutMs: 3000 };

const hostNames = async (host: Host): Promise<string[]> =>
  (await vmwareSettings.read(host.engine)).hosts.map(({ name }) => name);

/** Returns the disk on which the keeper works, or undefined if this host is not the keeper. */
export async function actingDisk(host: Host): Promise<DiskKey | undefined> {
  if ((await readVmwareStatus(host)).keeper === undefined) return undefined;
  const home = await keeperHome(host, await vmwareSettings.read(host.engine));
  return home === undefined ? undefined : await keeperDisk(host, home);
}

/**
 * Returns the disk with this keeper's newest journal, which is the local copy while the quorum disk cannot be
 * written. The result is undefined if this host is not the keeper.
 */
async function journalDisk(host: Host): Promise<DiskKey | undefined> {
  const { problems } = await readVmwareStatus(host);
  return await (problems.some(({ id }) => id === 'vmware-journal-not-saved')
    ? localCopy(host)
    : actingDisk(host));
}

export async function readKeeperState(disk: DiskKey, names: readonly string[]): Promise<KeeperState> {
  const found = await readSigned(disk, journalFile, 'vmware', storedStateSchema);
  const lastStates: KeeperState['lastStates'] = [];
  for (const name of names) {
    const files = new KeptFiles(disk, name);
    const state = await files.lastState();
    if (state !== undefined) lastStates.push([name, state, [...files.uuids]]);
  }
  return { journal: found.state === 'good' ? found.value : undefined, lastStates };
}

const readLocalCopy = async (host: Host): Promise<KeeperState> =>
  await readKeeperState(await localCopy(host), await hostNames(host));

/**
 * Returns a hash that changes whenever the files do, without reading them. The hash leaves out their folder,
 * because each embedded program sees that under another path.
 */
async function versionOf({ folder }: DiskKey, names: readonly string[]): Promise<string> {
  const hash = createHash('sha256');
  for (const file of [journalFile, ...names.map((name) => join(name, stateFile))]) {
    const found = await stat(join(folder, file)).catch((error: unknown) =>
      isMissing(error) ? undefined : Promise.reject(error as Error),
    );
    hash.update(`${file} ${found?.ino} ${found?.mtimeMs} ${found?.size}\n`);
  }
  return hash.digest('hex');
}

export async function answerKeeperState(
  host: Host,
  { known, withSeen }: DispatchCallParams<'vmware.keeperState'>,
): Promise<DispatchCallResult<'vmware.keeperState'>> {
  const [acting, names] = await Promise.all([journalDisk(host), hostNames(host)]);
  const disk = acting ?? (await localCopy(host));
  const version = await versionOf(disk, names);
  const signed = version === known ? undefined : seal('vmware', await readKeeperState(disk, names), disk.key);
  return {
    isKeeper: acting !== undefined,
    version,
    signed,
    seen: withSeen === true ? await readSeen(disk, names) : undefined,
  };
}

type Seen = [name: string, at: number][];

async function readSeen(disk: DiskKey, names: readonly string[]): Promise<Seen> {
  const seen: Seen = [];
  for (const name of names) {
    const at = await new KeptFiles(disk, name).lastSeen();
    if (at !== undefined) seen.push([name, at]);
  }
  return seen;
}

/** Stores each sign of life that is later than the one on `disk`, if its VMware host is known. */
export async function mergeSeen(host: Host, disk: DiskKey, seen: Seen): Promise<void> {
  const names = await hostNames(host);
  const kept = new Map(await readSeen(disk, names));
  for (const [name, at] of new Map(seen))
    if (names.includes(name) && at > (kept.get(name) ?? 0))
      await new KeptFiles(disk, name).keepSeen(host, at);
}

function copyIn(signed: string, key: Buffer, names: string[]): KeeperState {
  const opened = unseal('vmware', signed, key);
  if (opened.state !== 'good') throw new Error(`The keeper's state is not trusted. ${opened.cause}`);
  const { journal, lastStates } = keeperStateSchema.parse(opened.body);
  return {
    journal: journal && asCopy(journal, names),
    lastStates: lastStates.filter(([name]) => names.includes(name)),
  };
}

export async function keepLocalCopy(host: Host, signed: string): Promise<void> {
  const [disk, names] = await Promise.all([localCopy(host), hostNames(host)]);
  const { journal, lastStates } = copyIn(signed, disk.key, names);
  await makeFolder(disk.folder);
  for (const [name, state, uuids] of lastStates)
    await new KeptFiles(disk, name).keepState(host, state, new Map(uuids));
  if (journal !== undefined) await writeJournalCopy(host, journal);
  for (const name of await namesIn(disk.folder))
    if (![journalFile, stopRecordFile, ...names].includes(name))
      await rm(join(disk.folder, name), { recursive: true, force: true });
}

const stampOf = ({ journal }: KeeperState): number => (journal === undefined ? -1 : (journal.stamp ?? 0));

const newestFirst = (a: KeeperState, b: KeeperState): number =>
  stampOf(b) - stampOf(a) || b.lastStates.length - a.lastStates.length;

/**
 * Writes to `disk` the last states that the Linux hosts know better, for a keeper that begins. Resolves with
 * their newest journal, if that is newer than the one on `disk`.
 */
export async function inheritKeeperState(host: Host, disk: DiskKey): Promise<StoredState | undefined> {
  const names = await hostNames(host);
  await readSeen(await localCopy(host), names)
    .then((seen) => mergeSeen(host, disk, seen))
    .catch((error: unknown) =>
      host.log.warn({ error }, 'cannot take over when the VMware hosts last answered'),
    );
  const own = await readKeeperState(disk, names);
  // The local copy comes first, to win a tie: what the members send is marked as lacking the last starts.
  const local = await readLocalCopy(host).catch((error: unknown) =>
    host.log.info({ error }, 'cannot read the copy of the state of the VMware hosts'),
  );
  const [newest] = [local ?? [], (await newestOfMembers(host))?.state ?? []].flat().sort(newestFirst);
  if (newest === undefined) return undefined;
  const isNewer = stampOf(newest) > stampOf(own);
  for (const [name, state, uuids] of newest.lastStates)
    if (isNewer || !own.lastStates.some(([kept]) => kept === name))
      await new KeptFiles(disk, name)
        .keepState(host, state, new Map(uuids))
        .catch((error: unknown) => host.log.error({ error }, `cannot save the last state of ${name}`));
  return isNewer ? newest.journal : undefined;
}

async function newestOfMembers(host: Host): Promise<{ signed: string; state: KeeperState } | undefined> {
  const [names, key] = await Promise.all([hostNames(host), host.clusterKey()]);
  if (names.length === 0) return undefined;
  const { answers, silent } = await poll(host, 'members', async (name) => {
    const { signed = '' } = await host.peers.call(name, 'vmware.keeperState', { known: '' }, asking);
    return { signed, state: copyIn(signed, key, names) };
  });
  for (const [name, cause] of silent)
    host.log.info({ cause }, `cannot get the state of the VMware hosts from ${name}`);
  return [...answers.values()].sort((a, b) => newestFirst(a.state, b.state))[0];
}

/**
 * Replaces this host's copy if a member has a newer one. This runs before hosts leave the cluster, because
 * their copies are about to be removed.
 */
export async function renewLocalCopy(host: Host): Promise<void> {
  const newest = await newestOfMembers(host);
  if (newest !== undefined && newestFirst(newest.state, await readLocalCopy(host)) < 0)
    await keepLocalCopy(host, newest.signed);
}

/** A journal that no keeper continues must not block an admin for good. */
const powerOnMs = 15 * minuteMs;

/**
 * Tells whether a failover may be starting this VM, by the newest journal of the members. ESXi goes on with a
 * power-on when the keeper that asked for it dies.
 */
export async function isStartedByFailover(host: Host, uuid: string): Promise<boolean> {
  return isStarting(host, (await newestOfMembers(host))?.state.journal, uuid);
}

/** Tells the same on the keeper, from its own journal. */
export async function isStartedByThisKeeper(host: Host, uuid: string): Promise<boolean> {
  const disk = await journalDisk(host);
  return isStarting(host, disk && (await readKeeperState(disk, [])).journal, uuid);
}

const isStarting = ({ clock }: Host, journal: StoredState | undefined, uuid: string): boolean =>
  journal !== undefined &&
  clock.now() - (journal.stamp ?? 0) < powerOnMs &&
  journal.down.some((vm) => vm.uuid === uuid && vm.target !== undefined);

/** Returns the names of the VMs that should run on VMware, according to this host's copy. */
export async function lastWantedVms(host: Host): Promise<string[]> {
  const { journal, lastStates } = await readLocalCopy(host);
  const running = lastStates.flatMap(([, { vms }]) =>
    vms.filter((vm) => vm.power === 'on' && !isProbeVm(vm)),
  );
  const { restarts } = await pendingRestarts.read(host.engine);
  const all = [
    ...running,
    ...restarts,
    ...(journal?.down ?? []),
    ...(journal?.hosts.flatMap(({ wanted }) => wanted) ?? []),
  ];
  return [...new Set(all.map(({ name }) => name))].sort();
}

/** Tells whether this keeper's failover wants the VM to run, or has yet to find out why it is off. */
export async function isWantedByFailover(host: Host, vmx: string): Promise<boolean> {
  const disk = await journalDisk(host);
  const { down = [], ended = [], hosts = [] } = (disk && (await readKeeperState(disk, [])).journal) ?? {};
  return [...down, ...ended.map(({ vm }) => vm), ...hosts.flatMap(({ wanted }) => wanted)].some(
    (vm) => vm.vmx === vmx,
  );
}
