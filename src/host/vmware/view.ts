import type { Finding } from '../../contract/finding.ts';
import type { KvmMove } from '../../contract/host-api/kvmMove.ts';
import type { VmwareHostView, VmwareVmView } from '../../contract/host-api/vmwareSection.ts';
import { type VmwareReplica } from '../../contract/vm/replicas.ts';
import type { VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { datastoreOf } from '../../contract/vmware/vmwareState.ts';
import { needsOf } from '../../planner/vmware/places.ts';
import { firstOf } from '../../util/words.ts';
import { targetsOf } from '../../vmware/drives.ts';
import { isProbeVm } from '../cluster/vmware-access/ownThings.ts';
import { unproved } from '../cluster/vmware-access/reach.ts';
import type { PendingRestart } from '../cluster/vmware-access/restarts.ts';
import { type CopyRecord, isOutdatedOnVmware } from '../store/register/entry.ts';
import { findingOf } from '../util/findingOf.ts';
import type { HostWatch } from './hostWatch.ts';
import { protectionFindings } from './protectionFindings.ts';
import { guestHangs } from './silentGuests.ts';
import { vmFindings } from './vmFindings.ts';

type Watched = Pick<
  HostWatch,
  | 'reached'
  | 'state'
  | 'live'
  | 'lastRunning'
  | 'silent'
  | 'copiedAt'
  | 'choreError'
  | 'leftovers'
  | 'unlocked'
  | 'uuids'
  | 'hasMissedPoll'
  | 'lastSeen'
  | 'silentGuests'
>;

export interface Situation {
  watches: readonly Watched[];
  moves: readonly KvmMove[];
  record: CopyRecord;
  restarts: readonly PendingRestart[];
  /** See `OnKvm`. */
  onKvm: ReadonlyMap<string, string>;
  probing: string | undefined;
  /** By UUID. */
  replicas?: ReadonlyMap<string, VmwareReplica> | undefined;
  /** See `EsxiFailover.handles`. */
  isFailingOver: (host: string, vmx: string) => boolean;
  now: number;
}

/** A host that restarts its management agent is back by then. */
const silentMs = 30_000;
const checkHost = 'Check the host, its SSH service and the network. If it was reinstalled, set it up again.';
/** These stand only beside their VM: the backups report what they lack themselves. */
const quiet: ReadonlySet<string> = new Set(['vmware-vm-unsupported', 'vmware-disk-left-out']);
/** Every failover has these for a while, and reports itself what comes of it. */
const passing: ReadonlySet<string> = new Set(['vmware-vm-invalid', 'vmware-vm-asks']);

/** What consoles show of the VMware hosts. Pure. */
export function keeperView(situation: Situation): { hosts: VmwareHostView[]; problems: Finding[] } {
  const { watches, moves, record, restarts, onKvm, probing, isFailingOver, now } = situation;
  // Also those of silent hosts: otherwise an old twin would pass for the VM during an outage.
  const byUuid = new Map<string, { vmx: string; store: string | undefined; label: string }[]>();
  for (const { state, live, reached, uuids } of watches) {
    for (const { vmx, name, valid, uuid: own } of state?.vms ?? []) {
      const uuid = valid ? own : uuids.get(vmx);
      if (uuid === undefined || isOutdatedOnVmware(record, { uuid, vmx })) continue;
      const label =
        live === undefined
          ? `${name} (on ${reached.known.name}, until that host answers or is removed)`
          : name;
      byUuid.set(uuid, [
        ...(byUuid.get(uuid) ?? []),
        { vmx, store: state && datastoreOf(state, vmx)?.id, label },
      ]);
    }
  }
  const moveOf = new Map(moves.map((move) => [move.uuid, move]));
  /** With an entry in the record, one of the two is reported as outdated instead. */
  const kvmHostOf = (uuid: string): string | undefined => {
    if (record.get(uuid)?.current !== undefined) return undefined;
    const move = moveOf.get(uuid);
    if (move === undefined) return onKvm.get(uuid);
    return move.phase === 'moved' ? move.to : undefined;
  };
  const replicaOf = (uuid: string, vmx: string): VmwareReplica | undefined =>
    isOutdatedOnVmware(record, { uuid, vmx }) ? undefined : situation.replicas?.get(vmx);
  const problems: Finding[] = [];
  const hosts = watches.map((watch): VmwareHostView => {
    const { reached, state, live, silent, copiedAt } = watch;
    const { name } = reached.known;
    problems.push(...hostProblems(watch, now));
    const view = {
      name,
      silent,
      lastSeen: watch.hasMissedPoll ? watch.lastSeen : undefined,
      copiedAt,
      unasked: (live === undefined && silent === undefined) || undefined,
      probing: probing === name || undefined,
    };
    if (state === undefined) return view;
    const lostStores = state.datastores.filter(({ accessible }) => !accessible);
    const vms = state.vms
      .filter((vm) => !isProbeVm(vm))
      .map((vm): VmwareVmView => {
        const outdated = isOutdatedOnVmware(record, vm) || undefined;
        const own = datastoreOf(state, vm.vmx)?.id;
        const findings = vmFindings(vm, {
          host: name,
          prefix: reached.prefix,
          state,
          isWorkstation: reached.known.workstation !== undefined,
          twin: outdated
            ? undefined
            : live &&
              byUuid.get(vm.uuid)?.find(({ vmx, store = own }) => vmx !== vm.vmx || store !== (own ?? store))
                ?.label,
          onKvm: live && kvmHostOf(vm.uuid),
        });
        if (moveOf.get(vm.uuid)?.phase !== 'switching' && restarts.some(({ vmx }) => vmx === vm.vmx))
          findings.push(restartPending(name, vm));
        if (watch.silentGuests?.get(vm.vmx)?.isHung === true) findings.push(guestHangs(name, vm));
        for (const finding of live === undefined ? [] : findings) {
          const { id, severity } = finding;
          if (severity !== 'info' && !quiet.has(id) && !(passing.has(id) && isFailingOver(name, vm.vmx)))
            problems.push(finding);
        }
        const needs = vm.valid ? needsOf(state, vm) : undefined;
        if (needs !== undefined && watch.unlocked.get(vm.vmx) === true) needs.unlocked = true;
        // Among the problems, its host stands for all such VMs.
        if (vm.power === 'on' && lostStores.some(({ id }) => needs?.datastores.includes(id)))
          findings.push(storageLost(name, vm));
        // A spread would copy each of up to 2,000 VMs once more in each round.
        return Object.assign(viewOf(vm, findings, needs), {
          replica: replicaOf(vm.uuid || (watch.uuids.get(vm.vmx) ?? ''), vm.vmx),
          outdated,
          lastUuid: vm.valid ? undefined : watch.uuids.get(vm.vmx),
        });
      });
    return { ...view, state: { ...state, vms } };
  });
  return { hosts, problems };
}

const storageLost = (host: string, { name }: VmwareVm): Finding => ({
  id: 'vmware-storage-lost',
  severity: 'error',
  host,
  subject: name,
  title: `${host} has lost the storage of ${name}.`,
  remedy: 'Bring the storage back.',
});

const restartPending = (host: string, { name }: VmwareVm): Finding => ({
  id: 'vmware-restart-pending',
  severity: 'info',
  host,
  subject: name,
  title: `${name} may still be shutting down for Minime, which starts it again when it goes off.`,
  remedy: 'To keep it off, choose Shut down or Force off.',
});

function viewOf(vm: VmwareVm, findings: Finding[], needs: VmwareVmView['needs']): VmwareVmView {
  const { uuid, name, vmx, power, valid, memory, vcpus, cpuMhz, hasTools, tracksChanges, networks } = vm;
  const size = vm.disks.reduce((sum, disk) => sum + disk.size, 0);
  return {
    uuid,
    name,
    vmx,
    power,
    valid,
    memory,
    vcpus,
    cpuMhz,
    hasTools,
    tracksChanges,
    ...(vm.heartbeat && { heartbeat: vm.heartbeat }),
    networks,
    size,
    autostart: vm.autostart || undefined,
    disks: [...targetsOf(vm).values()],
    slots: vm.disks.map(({ slot }) => slot),
    findings,
    needs,
  };
}

function hostProblems(
  { reached: { known }, state, silent, choreError, leftovers, lastRunning }: Watched,
  now: number,
): Finding[] {
  const of = { host: known.name };
  if (silent !== undefined) {
    const isPassing = ['unreachable', 'timeout'].includes(silent.error.kind) && now - silent.since < silentMs;
    const { message: title, remedy = checkHost } = silent.error;
    // The failover reports the VMs of a protected host.
    const on = (state?.vms ?? []).flatMap((vm) => (vm.power === 'on' && !isProbeVm(vm) ? vm.name : []));
    const ran = known.protected === true ? [] : [...new Set([...on, ...lastRunning])];
    const names = firstOf(ran, 100);
    const cause =
      ran.length === 0
        ? silent.error.cause
        : [silent.error.cause, `These VMs ran there, and may be down: ${names}.`].join(' ').trim();
    const severity = known.stopped !== undefined || state?.maintenance === true ? 'warning' : 'error';
    return isPassing ? [] : [{ id: 'vmware-host-silent', severity, host: known.name, title, cause, remedy }];
  }
  const found = leftovers.map(
    ({ what, error }): Finding => ({
      ...of,
      id: 'vmware-leftover',
      severity: 'warning',
      subject: what,
      title: `Minime has not been able to remove ${what} on ${known.name}. It takes room.`,
      cause: error?.message,
      remedy: 'Minime keeps trying. Look at it in VMware, or remove it there.',
    }),
  );
  if (choreError !== undefined) {
    const { message, cause = '', remedy = checkHost } = choreError;
    const title = `Minime cannot copy the .vmx files of ${known.name}. Backups may fail too.`;
    found.push({
      ...of,
      id: 'vmware-files-not-copied',
      severity: 'error',
      title,
      cause: `${message} ${cause}`.trim(),
      remedy,
    });
  }
  found.push(...protectionFindings(known, state));
  const refusal = known.probe && (unproved(known, 'backup') ?? unproved(known, 'restore'));
  if (refusal !== undefined)
    found.push(findingOf(refusal, { ...of, id: 'vmware-probe-failed', severity: 'error' }));
  const versions = known.workstation ? /^(1[67]|25)/ : /^[78]\./;
  const inWords = known.workstation ? '16 to 25' : '7 and 8';
  if (state !== undefined && !versions.test(state.version)) {
    const title = `${known.name} runs ${state.product} ${state.version}. Minime is made for ${inWords}.`;
    found.push({
      ...of,
      id: 'vmware-version',
      severity: 'warning',
      title,
      remedy: 'Restore a backup before you rely on it.',
    });
  }
  return found;
}
