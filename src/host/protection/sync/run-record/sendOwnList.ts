import type { VmList } from '../../../../contract/host-api/vmList.ts';
import { onlineMembers } from '../../../cluster/survey/members.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { poll } from '../../../store/voters.ts';
import { hearsEachChange } from '../../../util/hearsEachChange.ts';
import { listedHosts, storedVmList } from '../../../wanted/vmLists.ts';

/*
 * This file sends this host's list of VMs to the other members, which need it if this host fails. The agent
 * calls `sendOwnList` often, and passes in what it has sent before, so that only changes cause calls.
 */

/** The version of this host's list of VMs that a member has received. */
export interface SentList {
  /** All VMs of the list, as JSON. */
  whole: string;
  /**
   * The part of the list whose changes are sent at once, as JSON. It leaves out what changes with each start
   * and stop, which the run record has too.
   */
  urgent: string;
  /** The UUIDs of the VMs that should run. */
  wanted: ReadonlySet<string>;
  /** When the list was sent, by `clock.elapsed`. */
  at: number;
}

/**
 * In a large cluster, most members are not told of each VM that stops. They get several stops together, once
 * their version of the list is this old.
 */
const batchMs = 60_000;
/** How long we wait for a member to take the list. */
const answerMs = 5000;

/**
 * Caches the summary of a list. The agent calls `sendOwnList` after each change of the engine's state, and
 * the list is then mostly the same object as before.
 */
const summaries = new WeakMap<VmList, Omit<SentList, 'at'>>();

function summaryOf(list: VmList): Omit<SentList, 'at'> {
  const summary = summaries.get(list) ?? {
    whole: JSON.stringify(list.vms),
    urgent: JSON.stringify(
      // `since` changes with each start, so only whether the VM has ever run here (`since > 0`) is urgent.
      list.vms.map(({ wanted: _wanted, needs: _needs, since, ...vm }) => [vm, since > 0]),
    ),
    wanted: new Set(list.vms.filter(({ wanted }) => wanted).map(({ uuid }) => uuid)),
  };
  summaries.set(list, summary);
  return summary;
}

/**
 * Sends this host's list of VMs to the members that need it, and resolves with the version that each member
 * has now. `sent` is the result of the last call. If it is left out, every member gets the list.
 */
export async function sendOwnList(
  host: Host,
  sent?: ReadonlyMap<string, SentList>,
): Promise<Map<string, SentList>> {
  const self = await nodeNameOf(host);
  const list = await storedVmList(host, self);
  // We send nothing rather than an empty list, which would replace what the others know from before this host
  // was deployed again.
  if (list === undefined) return new Map();
  const latest: SentList = { ...summaryOf(list), at: host.clock.elapsed() };
  const { answers } = await poll(host, 'members', async (other, members) => {
    if (other === self) return latest;
    const received = sent?.get(other);
    if (received?.whole === latest.whole) return received;
    // `hearsEachChange` is true for all members of a small cluster, and for the first few of a large one.
    const mayGetBatches = !hearsEachChange(other, members);
    if (mayGetBatches && received !== undefined && canUpdateWait(received, latest)) return received;
    // A member that the last call did not reach may be new, so it also gets the lists of absent hosts.
    const mayBeNew = sent !== undefined && received === undefined;
    const absent = mayBeNew ? await listsOfAbsent(host) : [];
    await host.peers.call(other, 'host.vms', { ...list, absent }, { timeoutMs: answerMs });
    return latest;
  });
  return answers;
}

/** True if a member that has the version `received` need not get the `latest` version yet. */
function canUpdateWait(received: SentList, latest: SentList): boolean {
  // A VM that has become wanted is reported to every member at once. After a large failure, any member may be
  // the only host left to tell the admins which VMs are down.
  const knowsAllWanted = [...latest.wanted].every((uuid) => received.wanted.has(uuid));
  return knowsAllWanted && received.urgent === latest.urgent && latest.at - received.at < batchMs;
}

/**
 * Returns the lists that this host keeps of hosts that are down or have left. They are passed on to a member
 * that may be new, because those hosts cannot send it their own.
 */
async function listsOfAbsent(host: Host): Promise<(VmList & { host: string })[]> {
  // If the engine does not answer, all lists are passed on. A member takes only those newer than its own.
  const members = await onlineMembers(host.engine).catch((): string[] => []);
  const absent = (await listedHosts(host)).filter((name) => !members.includes(name));
  return await Promise.all(
    absent.map(async (name) => ({ host: name, vms: [], stamp: 0, ...(await storedVmList(host, name)) })),
  );
}
