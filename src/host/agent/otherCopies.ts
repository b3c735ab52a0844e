import type { Finding } from '../../contract/finding.ts';
import type { MovePhase } from '../../contract/host-api/kvmMove.ts';
import type { CopyEntry } from '../../contract/vm/copies.ts';
import { isOff } from '../../contract/vm/vm.ts';
import { askForReports } from '../actions/pause/allHosts.ts';
import { readVmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { kvmMoves } from '../cluster/vmware-access/settings.ts';
import { copyFinding, lastCopyLost, unlistedCopyLost } from '../copies/findings.ts';
import { vmwareSightings } from '../copies/locate.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { replaceAutostart } from '../protection/sync/autostart.ts';
import {
  type CopyRecord,
  isOutdatedOnKvm,
  kvmCopyId,
  standingOf,
  vmxOfCopy,
} from '../store/register/entry.ts';
import { listedCopies, unlistedVms } from '../wanted/vmLists.ts';

/** A move leaves two copies for a moment, and reports its own trouble. */
const inTransit: readonly MovePhase[] = ['switching', 'starting', 'stopping', 'returning'];
const answerMs = 2000;

/**
 * Returns the problems that this host reports about copies that are not the VM, and takes away their
 * autostart. `cachedHost` may answer from its last known state.
 */
export async function otherCopies(
  host: Host,
  cachedHost: Host,
  record: CopyRecord,
  members: readonly string[],
): Promise<Finding[]> {
  if (record.size === 0) return [];
  const self = await nodeNameOf(host);
  const vms = await cachedHost.hypervisor.vms().catch(() => []);
  for (const vm of vms) if (vm.autostart && isOutdatedOnKvm(record, vm)) await replaceAutostart(host, [vm]);
  const own = vms
    .filter(({ unreadable, incoming }) => unreadable === undefined && incoming !== true)
    .map(({ uuid, spec, state }) => ({
      uuid,
      id: kvmCopyId(spec.copyMark),
      host: self,
      power: isOff(state) ? ('off' as const) : ('on' as const),
    }));
  const ofVmware = await vmwareSightings(host);
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  const lost = members[0] === self ? hosts.filter((name) => !members.includes(name)) : [];
  // The lists of a large cluster are long.
  if (
    lost.length === 0 &&
    [...own, ...ofVmware].every(({ uuid, id }) => standingOf(record.get(uuid), id) === 'current')
  )
    return [];
  const listed = await listedCopies(host);
  const unlisted = (await unlistedVms(host)).filter((vm) => vm.host !== self);
  const isKeeper = (await readVmwareStatus(host)).keeper !== undefined;
  const isVmNowhere = ({ uuid, current, order }: CopyEntry): boolean =>
    current !== undefined &&
    order === undefined &&
    !unlisted.some((vm) => vm.uuid === uuid) &&
    (isKeeper || vmxOfCopy(current.copy.id) === undefined) &&
    ![...own, ...ofVmware, ...listed].some((copy) => copy.uuid === uuid && copy.id === current.copy.id);
  const found = [...own, ...ofVmware.filter(({ isLive }) => isLive)].flatMap((copy) => {
    const entry = record.get(copy.uuid);
    return (entry && copyFinding(entry, copy, self, isVmNowhere(entry))) ?? [];
  });
  const mayBeDown: { on: string; finding: Finding }[] = [];
  for (const copy of [
    ...ofVmware.filter(({ silent }) => silent),
    ...listed.filter((each) => lost.includes(each.host)),
  ]) {
    const entry = record.get(copy.uuid);
    if (entry !== undefined && copy.power === 'on' && isVmNowhere(entry))
      mayBeDown.push({ on: copy.host, finding: lastCopyLost(entry, copy.host) });
  }
  for (const vm of unlisted)
    if (lost.includes(vm.host)) mayBeDown.push({ on: vm.host, finding: unlistedCopyLost(vm) });
  // A paused host is no member, but it answers, and reports its VMs itself.
  const asked = lost.filter((name) => mayBeDown.some(({ on }) => on === name));
  const { reports } = await askForReports(host, asked, answerMs);
  found.push(
    ...mayBeDown.flatMap(({ on, finding }) => (reports.get(on)?.pause === undefined ? finding : [])),
  );
  if (found.length === 0) return [];
  const { moves } = await kvmMoves.read(cachedHost.engine).catch(() => ({ moves: [] }));
  const moving = moves.filter(({ phase }) => inTransit.includes(phase)).map(({ uuid }) => uuid);
  return found.filter(({ id, copy }) => id !== 'copy-outdated' || !moving.includes(copy?.uuid ?? ''));
}
