import { vmwareCopyId } from '../../store/register/entry.ts';
import type { HostWatch } from '../hostWatch.ts';
import { entryIn, hasFiles, hostsRunning, type Observation, runsWell } from './observation.ts';
import { type FailoverState, markStale, type Stale } from './state.ts';
import type { Steps } from './steps.ts';

/** A registration whose answer was lost, or that waited for a hung hostd, shows within this time. */
const lateMs = 15_000;

/** Removes the registrations that failovers have left behind, from the hosts that answer. */
export class StaleEntries {
  readonly #failover: FailoverState;
  readonly #steps: Steps;
  /** Since when the host of each has been answering without it. */
  readonly #absentSince = new WeakMap<Stale, number>();

  constructor(failover: FailoverState, steps: Steps) {
    this.#failover = failover;
    this.#steps = steps;
  }

  reconcile(observation: Observation, watches: ReadonlyMap<string, HostWatch>): void {
    for (const stale of this.#failover.stale) {
      const watch = watches.get(stale.host);
      if (isBackFromKvm(observation, stale)) this.#forget(stale);
      else if (watch !== undefined) this.#follow(observation, stale, watch);
    }
  }

  #follow(observation: Observation, stale: Stale, watch: HostWatch): void {
    const { now, statuses, busy } = observation;
    const { host, vm } = stale;
    const live = statuses.get(host)?.live;
    const isAbsent = live !== undefined && entryIn(live, vm.vmx) === undefined;
    const absentSince = this.#absentSince.get(stale) ?? now;
    if (isAbsent) this.#absentSince.set(stale, absentSince);
    else this.#absentSince.delete(stale);
    if (live === undefined || busy.has(vm.vmx)) return;
    const running = hostsRunning(observation, vm);
    if (isAbsent) {
      if (now - absentSince >= lateMs) this.#forgetOnceSaved(stale, watch);
    } else if (!running.includes(host)) {
      this.#steps.run(
        { key: vm.vmx, what: `unregister ${vm.name} on ${host}`, pauseMs: 10_000 },
        async () => {
          if (
            await unregister(watch, stale, () =>
              this.#steps.check(() => this.#failover.stale.includes(stale)),
            )
          )
            this.#forget(stale);
        },
      );
    } else if (running.length === 1) {
      // The only registration that runs is not stale, whoever has started it. The others are.
      for (const [other, { state }] of statuses)
        if (other !== host && hasFiles(state, vm)) markStale(this.#failover, other, vm);
      this.#forget(stale);
    }
  }

  /** After an unregistration that was cut off, a power cut would bring the entry back. */
  #forgetOnceSaved(stale: Stale, watch: HostWatch): void {
    const what = `save that ${stale.vm.vmx} is gone from ${stale.host}`;
    this.#steps.run({ key: what, what, pauseMs: 30_000 }, async () => {
      await watch.reached.vmware.saveSettings();
      if (entryIn(await watch.refresh(), stale.vm.vmx) === undefined) this.#forget(stale);
    });
  }

  #forget(stale: Stale): void {
    this.#failover.stale = this.#failover.stale.filter((each) => each !== stale);
  }
}

/** A move that is only taken off the list leaves the VM on KVM. */
function isBackFromKvm({ moves, copies }: Observation, { vm, isOnKvm }: Stale): boolean {
  if (isOnKvm !== true) return false;
  const phase = moves.find(({ uuid }) => uuid === vm.uuid)?.phase;
  if (phase !== undefined) return !['moved', 'starting', 'stopping'].includes(phase);
  return copies.get(vm.uuid)?.current?.copy.id === vmwareCopyId(vm.vmx);
}

/** True if it has removed the entry. A copy that has its locks, or needs none, is never powered off: its data may be the good ones. */
async function unregister(
  watch: HostWatch,
  { vm, isOnKvm }: Stale,
  check: () => Promise<void>,
): Promise<boolean> {
  const { vmware } = watch.reached;
  const state = await watch.refresh();
  const entry = entryIn(state, vm.vmx);
  if (entry === undefined || runsWell(state, entry)) return false;
  const mayRun = !entry.valid || entry.power === 'on' || entry.question !== undefined;
  const isGuarded = isOnKvm !== true && vm.needs?.unlocked !== true;
  await check();
  if (mayRun && (isGuarded || entry.power !== 'on')) await vmware.powerOff(entry.id);
  await check();
  await vmware.unregister(entry.id);
  return entryIn(await watch.refresh(), vm.vmx) === undefined;
}
