import { toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../../util/units.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import {
  forgetAutostart,
  type HeldAutostart,
  holdAutostart,
  takeAutostart,
} from '../../cluster/vmware-access/autostart.ts';
import { isProbeVm } from '../../cluster/vmware-access/ownThings.ts';
import { kvmMoves } from '../../cluster/vmware-access/settings.ts';
import { autostartOnVmware } from '../../copies/gate.ts';
import type { Host } from '../../host.ts';
import { isOutdatedOnVmware, vmxOfCopy } from '../../store/register/entry.ts';
import type { HostWatch } from '../hostWatch.ts';
import { mustBeHeld } from './mustBeHeld.ts';
import { entryIn, type HostStatus, isMoving, type Observation, twinsOf } from './observation.ts';
import { type FailoverState, isHandled } from './state.ts';
import type { Steps } from './steps.ts';

/** `off`: takes its autostart. `on`: gives that back. `entry`: gives back all but the start, on a host that is new to it. */
type Change = { to: 'off' } | { to: 'on' | 'entry'; held: HeldAutostart };

const changeWords = { off: 'off', on: 'on again', entry: 'to its former stop action' };

/**
 * ESXi must not start by itself a copy that is outdated, or a VM that may have started elsewhere without a lock. So their
 * autostart is held, and the keeper starts them after a boot. All other VMs get theirs back.
 */
export class Autostarts {
  readonly #host: Host;
  readonly #failover: FailoverState;
  readonly #steps: Steps;
  /** Of the keeper's machine. */
  readonly #ownUuid: string | undefined;
  /** The `.vmx` that the document had in the last round. */
  #recorded: ReadonlySet<string> = new Set();
  /** Hosts on which all that was taken is known to outlast a power cut. */
  readonly #saved = new Set<string>();
  /** Unprotected hosts that have been silent: nobody stands in for their autostart. */
  readonly #wasSilent = new Set<string>();
  /** By host and `.vmx`: changes that keep failing. */
  readonly #failures = new Map<string, { since: number; finding: Finding }>();

  constructor(host: Host, failover: FailoverState, steps: Steps, ownUuid: string | undefined) {
    this.#ownUuid = ownUuid;
    this.#host = host;
    this.#failover = failover;
    this.#steps = steps;
  }

  /** Makes the list in the state follow the document. What only the state has stays until it is recorded. */
  adopt(held: readonly HeldAutostart[]): void {
    const unrecorded = this.#failover.autostart.filter((vmx) => !this.#recorded.has(vmx));
    this.#recorded = new Set(held.map(({ vmx }) => vmx));
    this.#failover.autostart = [...new Set([...this.#recorded, ...unrecorded])];
  }

  reconcile(
    observation: Observation,
    held: readonly HeldAutostart[],
    watches: ReadonlyMap<string, HostWatch>,
  ): Finding[] {
    this.#record(observation);
    this.#handOn(observation, held);
    this.#followFiles(observation, held);
    this.#forgetDeleted(observation, held);
    const due = new Set<string>();
    const byVmx = new Map(held.map((each) => [each.vmx, each]));
    // ESXi numbers its list without gaps, so the first must come back first.
    const orderOf = ({ vmx }: VmwareVm): number => byVmx.get(vmx)?.autostartEntry?.startOrder ?? 0;
    for (const [name, status] of observation.statuses) {
      const watch = watches.get(name);
      if (status.known.protected === true) this.#wasSilent.delete(name);
      else if (status.silentSince !== undefined) this.#wasSilent.add(name);
      if (watch === undefined || status.live === undefined) continue;
      for (const vm of [...status.live.vms].sort((a, b) => orderOf(a) - orderOf(b))) {
        const change = this.#changeOf(observation, status, vm, byVmx.get(vm.vmx));
        if (change === undefined) continue;
        due.add(`${name} ${vm.vmx}`);
        this.#change(watch, vm, change);
      }
      if (
        !this.#saved.has(name) &&
        status.live.vms.some(({ vmx, autostart }) => !autostart && this.#recorded.has(vmx))
      )
        this.#save(watch);
    }
    for (const key of this.#failures.keys()) if (!due.has(key)) this.#failures.delete(key);
    return [...this.#failures.values()].flatMap(({ since, finding }) =>
      observation.now - since > 2 * minuteMs ? finding : [],
    );
  }

  #changeOf(
    observation: Observation,
    status: HostStatus,
    vm: VmwareVm,
    held: HeldAutostart | undefined,
  ): Change | undefined {
    if (!vm.valid || isProbeVm(vm) || (!vm.autostart && held === undefined)) return undefined;
    if (isOutdatedOnVmware(observation.copies, vm)) return vm.autostart ? { to: 'off' } : undefined;
    if (isMoving(observation, vm) || isHandled(this.#failover, status.known.name, vm.vmx)) return undefined;
    const mustHold = mustBeHeld(observation, status, vm, this.#ownUuid);
    if (mustHold === true && vm.autostart) return { to: 'off' };
    if (mustHold === undefined || held === undefined) return undefined;
    if (!mustHold) return { to: 'on', held };
    const hasStopAction = (held.autostartEntry?.stopAction.toLowerCase() ?? 'none') !== 'none';
    return hasStopAction && vm.autostartEntry === undefined ? { to: 'entry', held } : undefined;
  }

  #change(watch: HostWatch, vm: VmwareVm, change: Change): void {
    const { reached } = watch;
    const { name } = reached.known;
    const what = `switch the autostart of ${vm.name} ${changeWords[change.to]} on ${name}`;
    this.#steps.run({ key: vm.vmx, what, pauseMs: 20_000 }, async () => {
      try {
        await this.#steps.check();
        if (change.to === 'off') await takeAutostart(reached, vm);
        else if (change.to === 'on') await this.#giveBack(watch, vm, change.held);
        else await reached.vmware.setAutostart(vm.id, false, change.held.autostartEntry);
        await watch.refresh();
      } catch (error) {
        const { message: cause, remedy = 'Minime keeps trying. Check the SSH service of that host.' } =
          toErrorInfo(error);
        const key = `${name} ${vm.vmx}`;
        const title = `Minime cannot ${what}.`;
        this.#saved.delete(name);
        this.#failures.set(key, {
          since: this.#failures.get(key)?.since ?? this.#host.clock.now(),
          finding: {
            id: 'vmware-autostart-stuck',
            severity: 'warning',
            host: name,
            subject: vm.name,
            title,
            cause,
            remedy,
          },
        });
        throw error;
      }
    });
  }

  async #giveBack(
    { reached }: HostWatch,
    vm: VmwareVm,
    { vmx, autostartEntry }: HeldAutostart,
  ): Promise<void> {
    // A switch to KVM may have begun since this round read the moves, and is then what holds it.
    const isSwitching = async (): Promise<boolean> => isMoving(await kvmMoves.read(this.#host.engine), vm);
    if (await isSwitching()) return;
    await autostartOnVmware(reached, vm, autostartEntry);
    if (!(await isSwitching())) await forgetAutostart(this.#host, vmx);
    const { name, protected: isProtected } = reached.known;
    if (isProtected !== true && vm.power === 'off' && this.#wasSilent.has(name))
      notifyInBackground(this.#host, {
        kind: 'vmware',
        title: `${vm.name} is off: it had no autostart when ${name} came back.`,
        lines: ['Minime had taken that over, and has given it back now. Start the VM if it should run.'],
      });
  }

  /** A change that was cut off shows on the host, whether it was saved or not. */
  #save({ reached: { known, vmware } }: HostWatch): void {
    const what = `save the settings of ${known.name}`;
    this.#steps.run({ key: what, what, pauseMs: 20_000 }, async () => {
      await vmware.saveSettings();
      this.#saved.add(known.name);
    });
  }

  /** The autostart of an outdated copy goes to the copy on VMware that has replaced it. One on KVM may still go back. */
  #handOn({ copies, moves, statuses }: Observation, held: readonly HeldAutostart[]): void {
    for (const old of held) {
      const vmx = vmxOfCopy(copies.get(old.uuid)?.current?.copy.id ?? '');
      const mayReturn = (): boolean =>
        moves.some(({ uuid }) => uuid === old.uuid) ||
        [...statuses.values()].some(
          ({ state }) => state === undefined || entryIn(state, old.vmx) !== undefined,
        );
      if (!isOutdatedOnVmware(copies, old) || (vmx === undefined && mayReturn())) continue;
      this.#move(old, vmx);
    }
  }

  /** A VM whose files were moved has another `.vmx`. */
  #followFiles(observation: Observation, held: readonly HeldAutostart[]): void {
    const states = [...observation.statuses.values()].map(({ state }) => state);
    if (held.length === 0 || states.includes(undefined)) return;
    const known = new Set(
      [...states.flatMap((state) => state?.vms ?? []), ...this.#failover.down].map(({ vmx }) => vmx),
    );
    for (const old of held.filter((each) => !known.has(each.vmx) && !isMoving(observation, each))) {
      const [vmx, other] = new Set(twinsOf(observation, old).map((vm) => vm.vmx));
      if (vmx !== undefined && other === undefined) this.#move(old, vmx);
    }
  }

  #move(old: HeldAutostart, vmx: string | undefined): void {
    this.#steps.run(
      { key: old.vmx, what: `hand on the autostart of ${old.vmx}`, pauseMs: 20_000 },
      async () => {
        if (vmx !== undefined) await holdAutostart(this.#host, { ...old, vmx });
        await forgetAutostart(this.#host, old.vmx);
      },
    );
  }

  /** A new VM in the folder of a deleted one has the same `.vmx`. */
  #forgetDeleted({ statuses }: Observation, held: readonly HeldAutostart[]): void {
    const uuids = new Map(held.map(({ vmx, uuid }) => [vmx, uuid]));
    for (const { live } of statuses.values())
      for (const { vmx, uuid, valid } of live?.vms ?? [])
        if (valid && uuid !== '' && (uuids.get(vmx) || uuid) !== uuid)
          this.#steps.run({ key: vmx, what: `forget the autostart of ${vmx}`, pauseMs: 20_000 }, () =>
            forgetAutostart(this.#host, vmx),
          );
  }

  /** Only the last state of a dead host has the entries of the VMs that have failed over from it. */
  #record({ statuses }: Observation): void {
    const missing = this.#failover.autostart
      .filter((vmx) => !this.#recorded.has(vmx))
      .map((vmx): HeldAutostart => {
        const found = [...statuses.values()].flatMap(({ state }) => entryIn(state, vmx) ?? []);
        const uuid = found.find(({ valid }) => valid)?.uuid ?? '';
        return { uuid, vmx, autostartEntry: found.find(({ autostart }) => autostart)?.autostartEntry };
      });
    const what = 'record in the cluster which VMs have autostart';
    if (missing.length > 0)
      this.#steps.run({ key: what, what, pauseMs: 2000 }, () => holdAutostart(this.#host, ...missing));
  }
}
