import { hasPassed } from '../../contract/vmware/probe.ts';
import type { VmwareState, VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { minuteMs } from '../../util/units.ts';
import { firstOf } from '../../util/words.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { isProbeVm } from '../cluster/vmware-access/ownThings.ts';
import type { Reached } from '../cluster/vmware-access/reach.ts';
import { isOutdatedOnVmware } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { isSameBoot, markOf } from './vmEnd.ts';

/** By default, ESXi's autostart waits two minutes after each VM. */
const autostartDelayMs = 2 * minuteMs;

/**
 * Nothing restarts the VMs of an unprotected ESXi host, so the admins are told of each that a crash or a power cut has
 * left off. That is no lasting problem, since it may be meant to stay off.
 */
export class StoppedVms {
  readonly #reached: Reached;
  /** The VMs that were seen running, by their `.vmx`. `offAt` is by `clock.elapsed`. */
  readonly #ran = new Map<string, { name: string; bootedAt: number; offAt?: number }>();

  constructor(reached: Reached) {
    this.#reached = reached;
  }

  /** The names of the VMs that were last seen running, also of those whose files the host could no longer read. */
  get lastRunning(): string[] {
    return [...this.#ran.values()].flatMap(({ name, offAt }) => (offAt === undefined ? name : []));
  }

  /** Takes each state of the host, beginning with the last one that an earlier keeper saw. */
  notice({ vms, bootedAt }: VmwareState): void {
    const { known, host } = this.#reached;
    if (known.workstation !== undefined) return;
    const registered = new Set(vms.map(({ vmx }) => vmx));
    for (const vmx of this.#ran.keys()) if (!registered.has(vmx)) this.#ran.delete(vmx);
    for (const { vmx, name, power, valid } of vms.filter((vm) => !isProbeVm(vm))) {
      const run = this.#ran.get(vmx);
      // A VM whose files the host cannot read may still run, unless the host has booted since.
      if (!valid && (run === undefined || isSameBoot(bootedAt, run.bootedAt))) continue;
      if (valid && power === 'on') this.#ran.set(vmx, { name, bootedAt });
      else if (power === 'suspended' || known.protected === true) this.#ran.delete(vmx);
      else if (run !== undefined) run.offAt ??= host.clock.elapsed();
    }
  }

  /** Sends one notification for all VMs that are newly found to be left off. */
  async report(state: VmwareState): Promise<void> {
    const { known, host } = this.#reached;
    const stopped: string[] = [];
    for (const vm of state.vms) {
      const run = this.#ran.get(vm.vmx);
      if (run?.offAt === undefined) continue;
      const hasBooted = !isSameBoot(state.bootedAt, run.bootedAt);
      const ahead = hasBooted && vm.autostart ? state.vms.filter(({ autostart }) => autostart).length : 0;
      if (host.clock.elapsed() - run.offAt < ahead * autostartDelayMs) continue;
      const isNews = await this.#wasCutOff(vm, hasBooted);
      // It may have started again while its file was read.
      if (this.#ran.get(vm.vmx) !== run) continue;
      this.#ran.delete(vm.vmx);
      if (isNews) stopped.push(run.name);
    }
    if (stopped.length === 0) return;
    notifyInBackground(host, {
      kind: 'vms-down',
      title: `${firstOf(stopped, 3)} stopped on ${known.name} without a clean shutdown.`,
      lines: [
        `${known.name} is not protected, so Minime does not restart its VMs.`,
        `Start those that should run: ${firstOf(stopped, 100)}.`,
      ],
    });
  }

  /** After a boot, a doubt is worth a notification. Without one, that would report each ordinary shutdown. */
  async #wasCutOff(vm: VmwareVm, hasBooted: boolean): Promise<boolean> {
    const reached = this.#reached;
    if (isOutdatedOnVmware(await knownCopies(reached.host), vm)) return false;
    if (!hasBooted && !hasPassed(reached.known.probe, 'mark')) return false;
    const mark = await markOf({ reached }, vm).catch((error: unknown) => {
      reached.host.log.warn({ error, vm: vm.name }, 'cannot read whether a VM was shut down');
      return 'none';
    });
    return hasBooted ? mark !== 'clean' : mark === 'unclean';
  }
}
