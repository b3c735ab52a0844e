import type { Finding } from '../../contract/finding.ts';
import { isOnKvm, type KvmMove } from '../../contract/host-api/kvmMove.ts';
import type { VmwareHostView, VmwareVmView } from '../../contract/host-api/vmwareSection.ts';
import type { VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { needsOf } from '../../planner/vmware/places.ts';
import { targetsOf } from '../../vmware/drives.ts';
import { findingOf } from '../util/findingOf.ts';
import { isProbeVm } from './hosts/ownThings.ts';
import { unproved } from './hosts/reach.ts';
import type { HostWatch } from './hostWatch.ts';
import { protectionFindings } from './protectionFindings.ts';
import { vmFindings } from './vmFindings.ts';

type Watched = Pick<
  HostWatch,
  'reached' | 'state' | 'live' | 'silent' | 'copiedAt' | 'choreError' | 'leftovers' | 'unlocked'
>;

export interface Situation {
  watches: readonly Watched[];
  moves: readonly KvmMove[];
  /** See `OnKvm`. */
  onKvm: ReadonlyMap<string, string>;
  probing: string | undefined;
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
export function keeperView({ watches, moves, onKvm, probing, isFailingOver, now }: Situation): {
  hosts: VmwareHostView[];
  problems: Finding[];
} {
  const byUuid = new Map<string, VmwareVm[]>();
  for (const vm of watches.flatMap(({ live }) => live?.vms ?? []))
    byUuid.set(vm.uuid, [...(byUuid.get(vm.uuid) ?? []), vm]);
  const moveOf = new Map(moves.map((move) => [move.uuid, move]));
  const problems: Finding[] = [];
  const hosts = watches.map((watch): VmwareHostView => {
    const { reached, state, live, silent, copiedAt } = watch;
    const { name } = reached.known;
    problems.push(...hostProblems(watch, now));
    const view = { name, silent, copiedAt, probing: probing === name || undefined };
    if (state === undefined) return view;
    const vms = state.vms
      .filter((vm) => !isProbeVm(vm))
      .map((vm) => {
        const move = moveOf.get(vm.uuid);
        const findings = vmFindings(vm, {
          host: name,
          prefix: reached.prefix,
          state,
          isWorkstation: reached.known.workstation !== undefined,
          twin: live && byUuid.get(vm.uuid)?.find(({ vmx }) => vmx !== vm.vmx)?.name,
          onKvm:
            live &&
            (move === undefined
              ? onKvm.get(vm.uuid)
              : isOnKvm(move) && move.phase !== 'starting'
                ? move.to
                : undefined),
        });
        for (const finding of live === undefined ? [] : findings) {
          const { id, severity } = finding;
          if (severity !== 'info' && !quiet.has(id) && !(passing.has(id) && isFailingOver(name, vm.vmx)))
            problems.push(finding);
        }
        const needs = vm.valid ? needsOf(state, vm) : undefined;
        if (needs !== undefined && watch.unlocked.get(vm.vmx) === true) needs.unlocked = true;
        return viewOf(vm, findings, needs);
      });
    return { ...view, state: { ...state, vms } };
  });
  return { hosts, problems };
}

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
    networks,
    size,
    disks: [...targetsOf(vm).values()],
    findings,
    needs,
  };
}

function hostProblems(
  { reached: { known }, state, silent, choreError, leftovers }: Watched,
  now: number,
): Finding[] {
  const of = { host: known.name };
  if (silent !== undefined) {
    const isPassing = ['unreachable', 'timeout'].includes(silent.error.kind) && now - silent.since < silentMs;
    const { message: title, cause, remedy = checkHost } = silent.error;
    return isPassing
      ? []
      : [{ id: 'vmware-host-silent', severity: 'error', host: known.name, title, cause, remedy }];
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
  const [versions, inWords] = known.workstation ? [/^(1[67]|25)/, '16 to 25'] : [/^[78]\./, '7 and 8'];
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
