import type { StoppedHost } from '../../../contract/host-api/vmwareSiteStop.ts';
import type { VmwareState, VmwareVm } from '../../../contract/vmware/vmwareState.ts';
import { needsOf } from '../../../planner/vmware/places.ts';
import { pause } from '../../../util/time.ts';
import { isProbeVm, ownSnapshots } from '../../cluster/vmware-access/ownThings.ts';
import type { Reached } from '../../cluster/vmware-access/reach.ts';
import type { Guest } from './stopInTiers.ts';

const lookEveryMs = 1000;
/** The VMs of a host that has been silent for longer hold up no tier. */
const freshMs = 10_000;
/** A host at whose address nothing has answered for this long is taken to be off. */
const goneMs = 30_000;
/** A guest that is booting gets this long to start its Tools. */
const toolsMs = 60_000;
const askAgainMs = 30_000;
const retryMs = 5000;
/** The VMs that the Linux hosts need get at least this long, because they can only stop after those. */
const lastVmsS = 60;

/** What a `StoppingHost` needs to know of the whole stop. */
export interface WholeStop {
  /** Records the VMs that run. Never rejects. */
  note(seen: StoppedHost): Promise<void>;
  hadTools(name: string, vmx: string): boolean;
  /** True if this VM is a Linux host of the cluster, or these need it. */
  isNeeded(vm: VmwareVm): boolean;
  /** True if no Linux host before this one can shut down the VMs of that host. */
  isInTurn(name: string): boolean;
  /** True while another Linux host waits for guests. */
  areGuestsElsewhere(): boolean;
  msUntilForced(): number;
}

/** Follows one VMware host through a stop of the site, in a loop of its own, so that it delays nothing else. */
export class StoppingHost {
  readonly name: string;
  /** Resolves when the host has answered, or has failed to. */
  readonly firstLook: Promise<void>;
  /** Why the last look has failed. */
  error: unknown;
  /** True if it is taken to be off. */
  isGone = false;
  readonly #reached: Reached;
  readonly #stop: WholeStop;
  #state: VmwareState | undefined;
  /** These times are by `clock.elapsed`. */
  #firstAnswerAt = Number.POSITIVE_INFINITY;
  #answeredAt = Number.NEGATIVE_INFINITY;
  #livedAt: number;
  #listedAt: number;
  #refusedAt = Number.NEGATIVE_INFINITY;
  /** What is to be done to each VM, by its ID. */
  readonly #wishes = new Map<string, 'shutdown' | 'powerOff'>();
  /** When each wish may be sent again, by the wish and the ID. */
  readonly #notBefore = new Map<string, number>();

  constructor(reached: Reached, stop: WholeStop, signal: AbortSignal) {
    this.name = reached.known.name;
    this.#reached = reached;
    this.#stop = stop;
    this.#livedAt = this.#listedAt = this.#now;
    this.firstLook = this.#look();
    void this.#follow(signal);
  }

  get answers(): boolean {
    return this.#now - this.#answeredAt < freshMs;
  }

  /** False too while the shutdown does not ask for the guests, as when libvirt hangs. */
  get canAct(): boolean {
    const isNeglected = this.hasOpenGuests && this.#now - this.#listedAt > freshMs;
    return this.answers && !isNeglected && this.#now - this.#refusedAt > askAgainMs;
  }

  /** True if it was last seen without a VM that has to stop now. */
  get isEmpty(): boolean {
    return this.#state !== undefined && this.#running.length === 0;
  }

  /** True if it answers, and runs a VM that nobody has dealt with for good. */
  get hasOpenGuests(): boolean {
    return this.answers && this.#running.some(({ id }) => this.#wishes.get(id) !== 'powerOff');
  }

  get hasOwnSnapshots(): boolean {
    const { prefix } = this.#reached;
    return this.answers && this.#state?.vms.some((vm) => ownSnapshots(prefix, vm).length > 0) === true;
  }

  /** True if it was last seen without any running VM, even one that the Linux hosts need. */
  get runsNothing(): boolean {
    return this.#state?.vms.some(isOn) === false;
  }

  guests(): Guest[] {
    this.#listedAt = this.#now;
    const mayBeBooting = this.#now - this.#firstAnswerAt < toolsMs;
    return (this.answers ? this.#running : []).map(({ id, uuid, name, vmx, question }) => ({
      uuid,
      name,
      canReact: question === undefined && (mayBeBooting || this.#stop.hadTools(this.name, vmx)),
      askToShutDown: async () => void this.#wishes.set(id, this.#wishes.get(id) ?? 'shutdown'),
      forceOff: async () => void this.#wishes.set(id, 'powerOff'),
    }));
  }

  /** Does nothing to a machine with Workstation, which is somebody's computer. */
  async powerOff(leftMs: number): Promise<void> {
    const needed = this.#state?.vms.filter((vm) => isOn(vm) && this.#stop.isNeeded(vm)) ?? [];
    if (this.#reached.known.workstation === undefined)
      await this.#reached.vmware.powerOffHost(
        needed.map(({ id }) => id),
        Math.max(lastVmsS, Math.floor(leftMs / 1000)),
      );
  }

  get #now(): number {
    return this.#reached.host.clock.elapsed();
  }

  get #running(): VmwareVm[] {
    return this.#state?.vms.filter((vm) => isOn(vm) && !this.#stop.isNeeded(vm)) ?? [];
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { host, vmware } = this.#reached;
    await this.firstLook;
    // A clean shutdown saves them too, but the UPS may cut the power before it gets that far.
    if (this.#stop.isInTurn(this.name))
      vmware
        .saveSettings()
        .catch((error: unknown) => host.log.warn({ error }, `cannot save the settings of ${this.name}`));
    let looking: Promise<void> | undefined;
    while (!signal.aborted) {
      await pause(host.clock, lookEveryMs / 2, { signal });
      looking ??= this.#look()
        .then(() => pause(host.clock, lookEveryMs / 2, { signal }))
        .finally(() => (looking = undefined));
      for (const vm of this.answers ? this.#running : []) this.#act(vm);
    }
    await vmware.close();
  }

  async #look(): Promise<void> {
    const { vmware } = this.#reached;
    try {
      const state = await vmware.state();
      // No VM is shut down before it is on record.
      if (state !== this.#state) await this.#stop.note(seenOn(this.name, state));
      [this.#state, this.error, this.isGone] = [state, undefined, false];
      this.#livedAt = this.#answeredAt = this.#now;
      this.#firstAnswerAt = Math.min(this.#firstAnswerAt, this.#now);
    } catch (error) {
      const { ssh, ping } = await vmware.signsOfLife();
      if (ssh || ping) this.#livedAt = this.#now;
      [this.error, this.isGone] = [error, this.#now - this.#livedAt > goneMs];
    }
  }

  /** Sends what is wished for this VM, if that is due and this Linux host's business. */
  #act({ id, name, hasTools }: VmwareVm): void {
    const { host, vmware } = this.#reached;
    const wish = this.#wishes.get(id);
    const key = `${wish} ${id}`;
    if (wish === undefined || this.#now < (this.#notBefore.get(key) ?? Number.NEGATIVE_INFINITY)) return;
    const isInTurn = this.#stop.isInTurn(this.name);
    // A guest that cannot be asked goes last, since those of other hosts may depend on it.
    const isDue =
      wish === 'shutdown'
        ? isInTurn && hasTools
        : this.#stop.msUntilForced() <= 0 || (isInTurn && !this.#stop.areGuestsElsewhere());
    if (!isDue) return;
    this.#notBefore.set(key, this.#now + (wish === 'shutdown' ? askAgainMs : retryMs));
    vmware[wish](id).catch((error: unknown) => {
      host.log.warn({ error, vm: name }, `cannot stop a VM on ${this.name}`);
      this.#notBefore.set(key, this.#now + retryMs);
      this.#refusedAt = this.#now;
    });
  }
}

const isOn = (vm: VmwareVm): boolean => vm.valid && vm.power === 'on' && !isProbeVm(vm);

/** A VM that has lost its locks runs elsewhere. Pure. */
const seenOn = (name: string, state: VmwareState): StoppedHost => ({
  name,
  bootedAt: state.bootedAt,
  vms: state.vms
    .filter((vm) => isOn(vm) && vm.question?.kind.includes('locklost') !== true)
    .map((vm) => {
      const { uuid, vmx, memory, vcpus, networks, hasTools } = vm;
      return { uuid, name: vm.name, vmx, memory, vcpus, networks, hasTools, needs: needsOf(state, vm) };
    }),
});
