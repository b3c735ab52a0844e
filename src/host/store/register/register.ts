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

/**
 * Reads and writes the record of copies on a majority of the Linux hosts. Each write has a ballot, and the
 * ballot with the higher `epoch` wins. A host that has `promised` a ballot refuses lower ones.
 */

const reading = { timeoutMs: 3000 };
/** The time limit of a write allows for a new SSH connection and a flush to disk, on a busy host. */
const writing = { timeoutMs: 20_000 };
const throughEngineMs = 10_000;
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
export async function readEntry(host: Host, { uuid, name }: NamedVm): Promise<CopyEntry | undefined> {
  if ((await host.config()) === undefined) return undefined;
  const hasCaughtUp = await isCurrent(host);
  // An unreadable file does not count as "no entry", so the other hosts are asked.
  const hasNoOwnFile = await ownFile(host, uuid).then(
    (file) => file === undefined,
    () => false,
  );
  if (hasCaughtUp && hasNoOwnFile) return undefined;
  const self = await nodeNameOf(host);
  const asked = await poll(host, 'members', async (other) => {
    if (other === self) return await ownFile(host, uuid);
    const { signed } = await host.peers.call(other, 'copies.read', { uuid }, reading);
    return signed === undefined ? undefined : await verifyFile(host, signed, uuid);
  });
  const entry = mergedEntryOf(asked.answers.values());
  if (entry !== undefined)
    await learn(host, entry).catch((error: unknown) =>
      host.log.warn({ error }, 'cannot write the record of copies'),
    );
  // This is true only for one of two hosts that has quorum, has not caught up with the other, and gets no
  // answer from it now. Its quorum then proves nothing, because the other may have written alone.
  const isUnchecked = await hasMissedPartner(host, asked);
  // A current host whose entry has no order needs no majority: each change begins with an order, which this
  // host would have stored.
  const isSettled = hasCaughtUp && asked.answers.has(self) && entry?.order === undefined;
  if ((isMajority(asked) && !isUnchecked) || isSettled) return entry;
  // Members that cannot be called report the epoch of their entry through the engine. They count towards the
  // majority, unless one has a newer entry than we do.
  const silentMembers = asked.members.filter((other) => other !== self && asked.silent.has(other));
  const indirect = await surveyThroughEngine(host, silentMembers, {
    vms: [uuid],
    timeoutMs: throughEngineMs,
  });
  if (isUnchecked && indirect.length === 0)
    throw new MinimeError({
      kind: 'busy',
      message: `It is not known which copy of ${name} is the VM: the other Linux host has not answered since ${self} booted.`,
      // The advice is in the cause, because the record of a failover keeps no remedy.
      cause: `It may have restored VMs meanwhile. If it is off and has not, run "vmcl confirm-off ${[...asked.silent.keys()].join()}" on ${self}.`,
      remedy: 'Otherwise bring it back.',
    });
  const isBehind = indirect.some(({ copyEpochs }) => (copyEpochs?.[uuid] ?? 0) > (entry?.ballot.epoch ?? 0));
  const counted = [...asked.answers.keys(), ...indirect.map((answer) => answer.host)];
  const couldReadOwnFile = asked.answers.has(self);
  // A VM for which neither this host nor any that answers has an entry may start without a majority.
  const hasNoKnownEntry = entry === undefined && couldReadOwnFile;
  if (!isBehind && (hasNoKnownEntry || isMajority(asked, counted))) return entry;
  if (!couldReadOwnFile)
    throw new MinimeError({
      kind: 'conflict',
      message: `It is not known which copy of ${name} is the VM: ${self} cannot read ${await entryPath(host, uuid)}.`,
      cause: asked.silent.get(self),
      remedy:
        'Bring back another Linux host. If there is none, remove all other copies of the VM, then that file.',
    });
  throw noMajority(`It is not known which copy of ${name} is the VM`, asked);
}

/** Fetches the entries that this host has missed. In the result, a host's answer is true if it is current. */
export async function fetchEntries(host: Host): Promise<Poll<boolean>> {
  const self = await nodeNameOf(host);
  await saveUnsaved(host).catch((error: unknown) =>
    host.log.warn({ error }, 'cannot write the record of copies'),
  );
  const digest = digestOf((await ownRecord(host, { fresh: true })).entries);
  return await poll(host, 'members', async (other) => {
    if (other === self) return false;
    const answer = await host.peers.call(other, 'copies.list', { digest }, reading);
    for (const signed of answer.signed) {
      const { entry } = await verifyFile(host, signed);
      if (entry !== undefined) await learn(host, entry);
    }
    return answer.isCurrent;
  });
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
    const answers = [...asked.answers.values()];
    epoch = Math.max(epoch, ...answers.map(({ file }) => file?.promised.epoch ?? 0));
    if (answers.some(({ outcome }) => outcome === 'outvoted')) return undefined;
    // `missing` is a silent host that is not confirmed to run nothing.
    const [missing] = everywhere ? unconfirmed(asked) : [];
    if (missing !== undefined) throw mayRunThere(name, missing, asked.silent.get(missing));
    const stored = [...asked.answers].flatMap(([other, { outcome }]) => (outcome === 'stored' ? other : []));
    if (!isMajority(asked, stored))
      throw noMajority(
        `It cannot be recorded which copy of ${name} is the VM`,
        asked,
        [...asked.answers.keys()].filter((other) => !stored.includes(other)),
      );
    // A host that was off may have returned meanwhile, and caught up with a host that lacked the entry.
    if (everywhere && (await hasAnyJoined(host, asked.off))) return undefined;
    return answers.map(({ file }) => file);
  };
  for (let tried = 0; tried < tries; tried++) {
    if (tried > 0) await backOff(host, tried);
    const ballot = { epoch: epoch + 1, writer: randomUUID() };
    const files = await round(ballot);
    if (files === undefined) continue;
    const entry = { ...change(mergedEntryOf(files) ?? emptyEntry(vm)), ballot };
    if ((await round(ballot, entry)) !== undefined) return entry;
  }
  throw new MinimeError({
    kind: 'busy',
    message: `Other hosts keep changing the record of ${name}.`,
    remedy: 'Try again in a moment.',
  });
}

type Vote = { outcome: DispatchCallResult<'copies.write'>['outcome']; file: EntryFile | undefined };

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
