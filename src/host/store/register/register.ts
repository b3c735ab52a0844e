import { randomUUID } from 'node:crypto';
import { MinimeError } from '../../../contract/errors.ts';
import type { DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import type { Ballot, CopyEntry } from '../../../contract/vm/copies.ts';
import { surveyThroughEngine } from '../../cluster/survey/throughEngine.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import {
  hasAnyJoined,
  hasMissedPartner,
  isCurrent,
  isMajority,
  mayRunThere,
  type Poll,
  poll,
  unconfirmed,
} from '../voters.ts';
import { emptyEntry, merged, type NamedVm, noBallot } from './entry.ts';
import {
  answerWrite,
  digestOf,
  type EntryFile,
  entryPath,
  learn,
  ownFile,
  ownRecord,
  saveUnsaved,
  signFile,
  verifyFile,
} from './entryFiles.ts';

/*
 * This file reads and writes the record of copies on a majority of the Linux hosts. Any two majorities share
 * a host, so a reader sees every write that has counted.
 *
 * Writers that compete are ranked as in Paxos. Each write has a ballot, and the ballot with the higher
 * `epoch` wins. A host that has `promised` a ballot refuses lower ones. `entryFiles.ts` is the side that
 * answers.
 */

const reading = { timeoutMs: 3000 };
/** The time limit of a write allows for a new SSH connection and a flush to disk, on a busy host. */
const writing = { timeoutMs: 20_000 };
const throughEngineMs = 10_000;
/** A writer that other writers have outvoted this often gives up. */
const tries = 5;

const mergedEntryOf = (files: Iterable<EntryFile | undefined>): CopyEntry | undefined =>
  [...files].map((file) => file?.entry).reduce(merged, undefined);

/**
 * Reads the entry of a VM from the members, so that a decision can rest on it. Waits for no write on another
 * host. Rejects with `busy` if another host may have a newer entry.
 *
 * No order proposes a copy before every host has stored the entry or is off. So a host that has caught up
 * since its boot need not ask about a VM for which it has no entry.
 */
export async function readEntry(host: Host, vm: NamedVm): Promise<CopyEntry | undefined> {
  if ((await host.config()) === undefined) return undefined;
  const hasCaughtUp = await isCurrent(host);
  // An unreadable file does not count as "no entry", so the other hosts are asked.
  const hasNoOwnFile = await ownFile(host, vm.uuid).then(
    (file) => file === undefined,
    () => false,
  );
  if (hasCaughtUp && hasNoOwnFile) return undefined;
  const self = await nodeNameOf(host);
  const asked = await askForFiles(host, self, vm.uuid);
  const entry = mergedEntryOf(asked.answers.values());
  if (entry !== undefined) await learn(host, entry).catch(logFailedWrite(host));
  // In a cluster of two, this host's quorum proves nothing until it has caught up with its partner, because
  // the partner may have written alone.
  const isUnchecked = await hasMissedPartner(host, asked);
  // A host that has caught up needs no majority while the entry has no order. Each change of an entry begins
  // with an order, and such a host would have stored that order.
  const isSettled = hasCaughtUp && asked.answers.has(self) && entry?.order === undefined;
  if ((isMajority(asked) && !isUnchecked) || isSettled) return entry;
  await mustBeConfirmedThroughEngine(host, vm, { self, asked, entry, isUnchecked });
  return entry;
}

/** Asks each member, including this host, for its file of a VM. */
function askForFiles(host: Host, self: string, uuid: string): Promise<Poll<EntryFile | undefined>> {
  return poll(host, 'members', async (other) => {
    if (other === self) return await ownFile(host, uuid);
    const { signed } = await host.peers.call(other, 'copies.read', { uuid }, reading);
    return signed === undefined ? undefined : await verifyFile(host, signed, uuid);
  });
}

/** What `readEntry` has found out by calling the members. */
interface DirectRead {
  self: string;
  asked: Poll<unknown>;
  /** The newest entry among the answers. */
  entry: CopyEntry | undefined;
  /** True if this host is one of two, and has not caught up with its partner, which is silent now. */
  isUnchecked: boolean;
}

/**
 * The last resort of a read that too few hosts have answered. A member that cannot be called can still report
 * the epoch of its entry through the engine, and then counts towards the majority. Rejects if such a member
 * has a newer entry than the one that was read, or if the hosts are still too few. The one exception, a VM of
 * which no host knows an entry, is explained below.
 */
async function mustBeConfirmedThroughEngine(
  host: Host,
  { uuid, name }: NamedVm,
  { self, asked, entry, isUnchecked }: DirectRead,
): Promise<void> {
  const unknown = `It is not known which copy of ${name} is the VM`;
  const silentMembers = asked.members.filter((other) => other !== self && asked.silent.has(other));
  const indirect = await surveyThroughEngine(host, silentMembers, {
    vms: [uuid],
    timeoutMs: throughEngineMs,
  });
  if (isUnchecked && indirect.length === 0)
    throw new MinimeError({
      kind: 'busy',
      message: `${unknown}: the other Linux host has not answered since ${self} booted.`,
      // The advice is in the cause, because the record of a failover keeps no remedy.
      cause: `It may have restored VMs meanwhile. If it is off and has not, run "vmcl confirm-off ${[...asked.silent.keys()].join()}" on ${self}.`,
      remedy: 'Otherwise bring it back.',
    });
  const readEpoch = entry?.ballot.epoch ?? 0;
  const isBehind = indirect.some(({ copyEpochs }) => (copyEpochs?.[uuid] ?? 0) > readEpoch);
  const counted = [...asked.answers.keys(), ...indirect.map((answer) => answer.host)];
  const couldReadOwnFile = asked.answers.has(self);
  // If no host that answers has an entry, the VM is taken to have only one copy. That needs no majority.
  const hasNoKnownEntry = entry === undefined && couldReadOwnFile;
  const hasEnoughAnswers = hasNoKnownEntry || isMajority(asked, counted);
  if (hasEnoughAnswers && !isBehind) return;
  if (!couldReadOwnFile)
    throw new MinimeError({
      kind: 'conflict',
      message: `${unknown}: ${self} cannot read ${await entryPath(host, uuid)}.`,
      cause: asked.silent.get(self),
      remedy:
        'Bring back another Linux host. If there is none, remove all other copies of the VM, then that file.',
    });
  throw noMajority(unknown, asked);
}

/** A read goes on although this host cannot store what it has read. The next catch-up tries again. */
const logFailedWrite =
  ({ log }: Host) =>
  (error: unknown): void =>
    log.warn({ error }, 'cannot write the record of copies');

/** Fetches the entries that this host has missed. In the result, a host's answer is true if it is current. */
export async function fetchEntries(host: Host): Promise<Poll<boolean>> {
  const self = await nodeNameOf(host);
  await saveUnsaved(host).catch(logFailedWrite(host));
  // A host whose record has the same digest sends no entries.
  const digest = digestOf((await ownRecord(host, { fresh: true })).entries);
  return await poll(
    host,
    'members',
    async (other) => other !== self && (await fetchEntriesOf(host, other, digest)),
  );
}

/** Fetches the entries of one host, unless its record has this digest. True if that host is current. */
export async function fetchEntriesOf(
  host: Host,
  other: string,
  digest: string,
  limit = reading,
): Promise<boolean> {
  const answer = await host.peers.call(other, 'copies.list', { digest }, limit);
  for (const signed of answer.signed) {
    const { entry } = await verifyFile(host, signed);
    if (entry !== undefined) await learn(host, entry);
  }
  return answer.isCurrent;
}

/**
 * Changes an entry in two rounds, as in Paxos. First a majority stores a higher ballot and returns its
 * entries, then it stores the new entry. `change` may be called more than once, even with its own result. If
 * this function rejects, the change may take effect all the same.
 *
 * With `everywhere`, each host must take part, or be confirmed to run nothing.
 */
export async function changeEntry(
  host: Host,
  vm: NamedVm,
  change: (entry: CopyEntry) => CopyEntry,
  { everywhere = false } = {},
): Promise<CopyEntry> {
  const { uuid, name } = vm;
  // Our own file gives only a first guess of the epoch. If that is too low, the answers correct it.
  let { epoch } = (await ownFile(host, uuid).catch(() => undefined))?.promised ?? noBallot;
  /** Runs one round. Resolves with the files of the hosts, or undefined if the change must begin again. */
  const round = async (
    promised: Ballot,
    entry?: CopyEntry,
  ): Promise<(EntryFile | undefined)[] | undefined> => {
    const asked = await send(host, { format: 1, uuid, promised, entry }, everywhere);
    const votes = [...asked.answers.values()];
    epoch = Math.max(epoch, ...votes.map(({ file }) => file?.promised.epoch ?? 0));
    if (votes.some(({ outcome }) => outcome === 'outvoted')) return undefined;
    mustHaveEnoughVotes(name, asked, everywhere);
    // A host that was off may have returned meanwhile, and caught up with a host that lacked the entry.
    if (everywhere && (await hasAnyJoined(host, asked.off))) return undefined;
    return votes.map(({ file }) => file);
  };
  for (let tried = 0; tried < tries; tried++) {
    if (tried > 0) await backOff(host, tried);
    const ballot = { epoch: epoch + 1, writer: randomUUID() };
    // The first round sends only the ballot, and the second one the changed entry.
    const files = await round(ballot);
    if (files === undefined) continue;
    const entry = { ...change(mergedEntryOf(files) ?? emptyEntry(vm)), ballot };
    const isStored = (await round(ballot, entry)) !== undefined;
    if (isStored) return entry;
  }
  throw new MinimeError({
    kind: 'busy',
    message: `Other hosts keep changing the record of ${name}.`,
    remedy: 'Try again in a moment.',
  });
}

/**
 * A host's answer to a round: `stored`, `outvoted` by a higher ballot, or `failed` to write; and its file.
 */
type Vote = { outcome: DispatchCallResult<'copies.write'>['outcome']; file: EntryFile | undefined };

/**
 * Throws unless a majority has stored a round. With `everywhere`, it also throws if a host is silent without
 * being confirmed to run nothing.
 */
function mustHaveEnoughVotes(
  vmName: string,
  asked: Poll<Vote> & { off: string[] },
  everywhere: boolean,
): void {
  const [missing] = everywhere ? unconfirmed(asked) : [];
  if (missing !== undefined) throw mayRunThere(vmName, missing, asked.silent.get(missing));
  const answering = [...asked.answers.keys()];
  const stored = answering.filter((other) => asked.answers.get(other)?.outcome === 'stored');
  const unwritable = answering.filter((other) => !stored.includes(other));
  if (!isMajority(asked, stored))
    throw noMajority(`It cannot be recorded which copy of ${vmName} is the VM`, asked, unwritable);
}

/**
 * Sends one round of `changeEntry` to the members. With `everywhere`, it goes to all hosts that are not
 * confirmed to run nothing.
 */
async function send(
  host: Host,
  file: EntryFile,
  everywhere: boolean,
): Promise<Poll<Vote> & { off: string[] }> {
  const self = await nodeNameOf(host);
  const signed = await signFile(host, file);
  return await poll(host, everywhere ? 'living' : 'members', async (other) => {
    const answer = await (other === self
      ? answerWrite(host, signed)
      : host.peers.call(other, 'copies.write', { signed }, writing));
    const theirs = answer.signed === undefined ? undefined : await verifyFile(host, answer.signed, file.uuid);
    return { outcome: answer.outcome, file: theirs };
  });
}

/** Each host waits for a different time, so that two writers do not outvote each other for ever. */
async function backOff(host: Host, tried: number): Promise<void> {
  const rank = (await clusterHosts(host))?.hosts.indexOf(await nodeNameOf(host)) ?? 0;
  await host.clock.sleep(100 * tried * (rank + 1));
}

/** The error for too few votes. `unwritable` names the hosts that answered, but could not store the round. */
export const noMajority = (
  what: string,
  { silent }: Poll<unknown>,
  unwritable: readonly string[] = [],
): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `${what}: that takes a majority of the Linux hosts.`,
    cause: [
      ...unwritable.map((name) => `${name} cannot write to its system disk, which may be full.`),
      ...silent.values(),
    ]
      .sort()
      .join(' '),
    remedy: 'Bring them back, check their system disks, or confirm that they are off. Then try again.',
  });
