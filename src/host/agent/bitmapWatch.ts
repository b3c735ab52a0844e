import type { Finding } from '../../contract/finding.ts';
import { isAlone } from '../../contract/host-api/manifest.ts';
import { minuteMs } from '../../util/units.ts';
import { activityWriter } from '../cluster/run-files/activity.ts';
import { startingVms } from '../cluster/run-files/starting.ts';
import type { Host } from '../host.ts';
import type { BitmapSigns, Tidied, VmBitmaps } from '../ports/vmBitmaps.ts';
import type { Watch } from '../ports/watch.ts';
import { PeriodicLoop } from './periodicLoop.ts';

const everyMs = 10_000;
/**
 * How long a VM that is off is left alone. To remove a bitmap locks the image for a moment, in which a start
 * would fail, and a start often follows a snapshot or a crash at once.
 */
const restMs = { afterSnapshot: 2000, afterStop: 15_000 };
/** Waits double from the first to the longest. Tools may hang on storage that is dead, so failures wait longer. */
const waitMs = { first: 250, longest: everyMs, longestAfterFailure: 30 * minuteMs };
/** One look begins no more VMs after this time, so that a new snapshot need not wait for all of them. */
const lookMs = 1000;

/** What is known of a VM since its signs last changed. */
interface Watched {
  signs: string;
  /** By `clock.elapsed`. Undefined once it is tidy. */
  dueAt: number | undefined;
  tries: number;
  isStuck: boolean;
}

/** Has the bitmaps of a VM tidied when it gets a snapshot, starts or stops, and reports those that stay in the way. */
export class BitmapWatch {
  readonly #host: Host;
  readonly #self: string;
  readonly #show: ReturnType<typeof activityWriter>;
  #watched = new Map<string, Watched>();

  constructor(host: Host, self: string) {
    this.#host = host;
    this.#self = self;
    this.#show = activityWriter(host, 'bitmaps');
  }

  /** The time until the next VM is due, if that is before the next regular look. */
  soonerMs(): number | undefined {
    const times = [...this.#watched.values()].flatMap(({ dueAt }) => dueAt ?? []);
    const left = Math.min(...times) - this.#host.clock.elapsed();
    return left < everyMs ? Math.max(left, waitMs.first) : undefined;
  }

  async look(bitmaps: Pick<VmBitmaps, 'signs' | 'tidy'>): Promise<void> {
    const host = this.#host;
    const [allSigns, all, config] = await Promise.all([
      bitmaps.signs(),
      host.hypervisor.vms(),
      host.config(),
    ]);
    const now = host.clock.elapsed();
    const vms = all.flatMap((vm) => {
      const signs = allSigns.get(vm.name);
      // In a cluster, another host may start a VM that has crashed here. That host then removes the bitmap.
      if (signs === undefined && !isAlone(config)) return [];
      return {
        vm,
        hasSnapshots: signs?.snapshots !== undefined,
        watched: this.#watchedOf(vm.uuid, signs, now),
      };
    });
    this.#watched = new Map(vms.map(({ vm, watched }) => [vm.uuid, watched]));
    const due = vms.filter(({ watched }) => watched.dueAt !== undefined && watched.dueAt <= now);
    // VMs that are being started need the processor, and a resize can wait for them.
    const isStarting = due.length > 0 && (await startingVms(host)).length > 0;
    for (const { vm, hasSnapshots, watched } of due.sort(
      (a, b) => Number(b.hasSnapshots) - Number(a.hasSnapshots),
    )) {
      if (host.clock.elapsed() - now > lookMs) break;
      const tidied =
        isStarting && !hasSnapshots
          ? 'later'
          : await bitmaps.tidy(vm).catch((error: unknown) => {
              host.log.info({ error, vm: vm.name }, 'cannot look at the bitmaps of a VM yet');
              return undefined;
            });
      this.#note(watched, tidied);
    }
    const stuck = vms.filter(({ watched }) => watched.isStuck);
    await this.#show(
      [],
      stuck.map(({ vm, hasSnapshots }) => inTheWay(this.#self, vm.name, hasSnapshots)),
    );
  }

  #watchedOf(uuid: string, signs: BitmapSigns | undefined, now: number): Watched {
    const text = JSON.stringify(signs ?? {});
    const before = this.#watched.get(uuid);
    if (before?.signs === text) return before;
    const rest = signs?.snapshots === undefined ? restMs.afterStop : restMs.afterSnapshot;
    return { signs: text, dueAt: signs?.run === undefined ? now + rest : now, tries: 0, isStuck: false };
  }

  /** `tidied`: undefined after a failure. */
  #note(watched: Watched, tidied: Tidied | undefined): void {
    const longest = tidied === 'later' ? waitMs.longest : waitMs.longestAfterFailure;
    const wait = Math.min(waitMs.first * 2 ** watched.tries++, longest);
    watched.dueAt = tidied === 'done' ? undefined : this.#host.clock.elapsed() + wait;
    // The first tries may have met a start of the VM.
    if (tidied === 'done' || tidied === 'stuck') watched.isStuck = tidied === 'stuck' && watched.tries > 2;
  }
}

const inTheWay = (host: string, vm: string, hasSnapshots: boolean): Finding => ({
  id: 'vm-bitmap-in-the-way',
  severity: 'warning',
  host,
  subject: vm,
  title: hasSnapshots
    ? `${vm} cannot be reverted to its snapshots with virsh or virt-manager.`
    : `The disks of ${vm} cannot be resized since it has crashed.`,
  cause: 'A bitmap with which Minime tracks its changes is in the way, and cannot be removed.',
  remedy: 'Start the VM if it is off, and back it up. That removes the bitmap.',
});

/** `host`: it may answer from its last known state. `isIdle`: true while libvirt must not be asked. */
export function watchBitmaps(host: Host, self: string, isIdle: () => boolean): Watch {
  const watch = new BitmapWatch(host, self);
  let bitmaps: VmBitmaps | undefined;
  let changes: Watch | undefined;
  let isStopped = false;
  const loop: PeriodicLoop = new PeriodicLoop({
    clock: host.clock,
    run: async () => {
      bitmaps ??= await host.bitmaps?.();
      if (bitmaps === undefined || isStopped || isIdle()) return;
      changes ??= bitmaps.watch(() => loop.request());
      await watch.look(bitmaps);
    },
    onFailure: (error) => host.log.warn({ error }, 'cannot look at the bitmaps of the VMs'),
    firstMs: 0,
    everyMs,
    soonerMs: () => (isIdle() ? undefined : watch.soonerMs()),
    // A revert may follow its snapshot at once.
    requestMs: 0,
    // Each tool has its own limit, and nothing waits for this loop.
    limitMs: 15 * minuteMs,
    onStuck: () => host.log.warn({}, 'the look at the bitmaps of the VMs hangs'),
  });
  return {
    stop: () => {
      isStopped = true;
      loop.stop();
      changes?.stop();
    },
  };
}
