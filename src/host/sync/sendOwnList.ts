import type { VmList } from '../../contract/host-api/vmList.ts';
import { poll } from '../copies/poll.ts';
import { listedHosts, storedVmList } from '../copies/vmLists.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { onlineMembers } from '../survey/members.ts';
import { hearsEachChange } from '../util/hearsEachChange.ts';
/** What a member has of this host's list, as JSON. `at`: by `clock.elapsed`. */
export interface SentList {
  whole: string;
  /** Without the starts and stops that the run record has. */
  urgent: string;
  /** UUIDs. */
  wanted: ReadonlySet<string>;
  at: number;
}

/** A series of stops reaches most members of a large cluster only with the first sync after this time. */
const seriesMs = 60_000;

/** The agent sends after each change of the engine's state, and the list is mostly the same object. */
const summaries = new WeakMap<VmList, Omit<SentList, 'at'>>();

function summaryOf(list: VmList): Omit<SentList, 'at'> {
  const summary = summaries.get(list) ?? {
    whole: JSON.stringify(list.vms),
    urgent: JSON.stringify(
      list.vms.map(({ wanted: _wanted, needs: _needs, since, ...vm }) => [vm, since > 0]),
    ),
    wanted: new Set(list.vms.flatMap(({ uuid, wanted }) => (wanted ? uuid : []))),
  };
  summaries.set(list, summary);
  return summary;
}

/** Sends the list to the members, and resolves with what each has. Without `sent`, all get it. */
export async function sendOwnList(
  host: Host,
  sent?: ReadonlyMap<string, SentList>,
): Promise<Map<string, SentList>> {
  const self = await nodeNameOf(host);
  const list = await storedVmList(host, self);
  // An empty list would replace what the others know from before this host was deployed again.
  if (list === undefined) return new Map();
  const now: SentList = { ...summaryOf(list), at: host.clock.elapsed() };
  const { answers } = await poll(host, 'members', async (other, members) => {
    if (other === self) return now;
    const has = sent?.get(other);
    if (has?.whole === now.whole) return has;
    // Any member may be the last one that can name the VMs that are down.
    const canWait =
      !hearsEachChange(other, members) && [...now.wanted].every((uuid) => has?.wanted.has(uuid));
    if (canWait && has?.urgent === now.urgent && now.at - has.at < seriesMs) return has;
    const absent = sent === undefined || has !== undefined ? [] : await listsOfAbsent(host);
    await host.peers.call(other, 'host.vms', { ...list, absent }, { timeoutMs: 5000 });
    return now;
  });
  return answers;
}

/** For a member that may be new: hosts that are down or have left send it none. */
async function listsOfAbsent(host: Host): Promise<(VmList & { host: string })[]> {
  const members = await onlineMembers(host.engine).catch((): string[] => []);
  const absent = (await listedHosts(host)).filter((name) => !members.includes(name));
  return await Promise.all(
    absent.map(async (name) => ({ host: name, vms: [], stamp: 0, ...(await storedVmList(host, name)) })),
  );
}
