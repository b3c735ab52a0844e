import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { MinimeError } from '../../contract/errors.ts';
import { withCopyMark } from '../../host/adapters/linux/libvirt/definitions/copyMark.ts';
import { blockBytes } from '../../host/backup/images/blocks.ts';
import { takeExpected } from '../../host/cluster/run-files/expectedVms.ts';
import type { MigrationOptions } from '../../host/ports/hypervisor.ts';
import type { ClusterParts } from '../clusterParts.ts';
import { sleepOn } from '../time/worldClock.ts';
import { overlayBitmap } from '../world/bitmaps.ts';
import type { Boot, Instance } from '../world/boot.ts';
import { type Guest } from '../world/boot.ts';
import { type Domain, domainOf } from '../world/domains.ts';
import { qemuProblem } from '../world/hostPackages.ts';
import { lostPoint } from './pull.ts';

const steps = 4;
/** When libvirt notices that the sender of an arriving VM is dead. */
const deadSenderMs = 15_000;

/**
 * Migrates a running VM together with its definition, like libvirt with `--persistent`. The source keeps its
 * copy of the definition.
 */
export async function migrate(
  cluster: ClusterParts,
  source: Boot,
  uuid: string,
  target: string,
  options: MigrationOptions,
): Promise<void> {
  const migration = new Migration(cluster, source, uuid, target, options.overlays?.mark);
  const { vm, domain, to } = migration.parts();
  vm.migrations++;
  const broken = qemuProblem(cluster.host(target).packages);
  if (broken !== undefined) throw migration.failed(broken);
  if (!(await isExpected(cluster, to, source.host, uuid)))
    throw migration.failed(`${target} does not expect it`);
  to.arriving.set(uuid, domain);
  // libvirt keeps one state for each domain, so the reason for which it was last off there is gone.
  to.off.delete(uuid);
  const end = (): void => {
    if (to.arriving.delete(uuid)) cluster.vmsChanged(to);
  };
  try {
    await migration.transfer(options);
  } finally {
    if (source.life.over) cluster.options.clock.after(deadSenderMs, end);
    else end();
  }
}

class Migration {
  readonly #cluster: ClusterParts;
  readonly #source: Boot;
  readonly #uuid: string;
  readonly #target: string;
  /** Set if its overlay is copied, and it becomes another copy. */
  readonly #mark: string | undefined;

  constructor(cluster: ClusterParts, source: Boot, uuid: string, target: string, mark: string | undefined) {
    this.#mark = mark;
    this.#cluster = cluster;
    this.#source = source;
    this.#uuid = uuid;
    this.#target = target;
  }

  failed(cause: string): MinimeError {
    return new MinimeError({
      kind: 'tool-failed',
      message: `A VM was not moved from ${this.#source.host} to ${this.#target}.`,
      host: this.#source.host,
      cause,
    });
  }

  /** Throws if the VM cannot be migrated, or no longer. */
  parts(): { vm: Instance; domain: Domain; to: Boot } {
    const vm = this.#source.instances.get(this.#uuid);
    const domain = this.#cluster.host(this.#source.host).domains.get(this.#uuid);
    const { boot: to, hypervisorAnswers } = this.#cluster.host(this.#target);
    if (vm?.state !== 'running' || domain === undefined) throw this.failed('domain is not running');
    if (to === undefined || !this.#cluster.reaches(this.#source, this.#target))
      throw this.failed(`unable to connect to ${this.#target}`);
    const { length } = domain.content.snapshots?.filter(({ kind }) => kind === 'snapshot') ?? [];
    if (length > 0) throw this.failed(`cannot migrate domain with ${length} snapshots`);
    if (!hypervisorAnswers) throw this.failed(`the hypervisor of ${this.#target} does not answer`);
    if (
      vm.guest.localTo !== undefined &&
      (this.#mark === undefined || !this.#cluster.guests.hasFile(vm.guest.disk, this.#target))
    )
      throw this.failed('Migration without shared storage is unsafe');
    if (to.instances.has(this.#uuid)) throw this.failed(`domain '${domain.name}' is already active`);
    const lost = lostPoint(this.#cluster.guests, domain);
    if (lost !== undefined) throw this.failed(lost);
    return {
      vm,
      to,
      domain:
        this.#mark === undefined
          ? domain
          : domainOf({ ...domain.content, xml: withCopyMark(domain.content.xml, this.#mark) }),
    };
  }

  async transfer({ signal, onProgress }: MigrationOptions): Promise<void> {
    const { clock, timing } = this.#cluster.options;
    for (let step = 1; step <= steps; step++) {
      const { vm, to } = this.#arriving();
      const { memory, ownMemory } = this.#cluster.host(this.#target);
      const taken = [...to.instances.values()].reduce((sum, one) => sum + one.memory, ownMemory);
      if (taken + vm.memory > memory) throw this.failed('Cannot allocate memory');
      await sleepOn(clock, timing.migrationStepMs);
      if (signal?.aborted === true) {
        throw new MinimeError({ kind: 'cancelled', message: 'The move was cancelled; the VM still runs.' });
      }
      onProgress?.((step / steps) * 100);
    }
    this.#arrive(this.#arriving());
  }

  #copyOverlay(from: Guest, domain: Domain): Guest {
    const cluster = this.#cluster;
    const blocks = from.bitmaps?.get(overlayBitmap) ?? new Set<number>();
    const [data, file] = [
      readFileSync(cluster.at(from.disk, from.localTo)),
      openSync(cluster.at(from.disk, this.#target), 'r+'),
    ];
    for (const block of blocks) writeSync(file, data, block * blockBytes, blockBytes, block * blockBytes);
    closeSync(file);
    cluster.adoptDisk(domain, this.#target);
    const guest = cluster.guests.on(from.disk, this.#target) ?? from;
    // Of each bitmap, only the overlay's part travels.
    guest.bitmaps = new Map(
      [...(from.bitmaps ?? [])].map(([name, all]) => [
        name,
        new Set([...all].filter((block) => blocks.has(block))),
      ]),
    );
    return guest;
  }

  #arriving(): ReturnType<Migration['parts']> {
    const parts = this.parts();
    if (!parts.to.arriving.has(this.#uuid)) throw this.failed('the domain was destroyed on the other host');
    return parts;
  }

  #arrive({ vm, domain, to }: ReturnType<Migration['parts']>): void {
    const now = this.#cluster.options.clock.now();
    const source = this.#source;
    source.instances.delete(vm.uuid);
    source.off.set(vm.uuid, 'by-will');
    if (vm.run !== undefined) vm.run.to = now;
    const run = { host: to.host, bootId: to.id, from: now, arrived: true as const };
    const moved: Instance = {
      ...vm,
      boot: to,
      run,
      ...(this.#mark !== undefined && { guest: this.#copyOverlay(vm.guest, domain), paused: true }),
    };
    vm.guest.holder = undefined;
    moved.guest.runs.push(run);
    moved.guest.holder = moved;
    to.arriving.delete(vm.uuid);
    to.instances.set(vm.uuid, moved);
    const { snapshots: _, ...content } = domain.content;
    const { domains } = this.#cluster.host(to.host);
    // Autostart is a link on each host, and no part of the definition.
    domains.set(vm.uuid, { ...domainOf(content), autostart: domains.get(vm.uuid)?.autostart ?? false });
    this.#cluster.tell(to.host, `${vm.guest.name} arrives from ${source.host}`);
    this.#cluster.vmsChanged(source);
    this.#cluster.vmsChanged(to);
  }
}

/** Asks the target, as its sshd would: see `answerOriginalCommand`. */
async function isExpected(cluster: ClusterParts, to: Boot, from: string, uuid: string): Promise<boolean> {
  const { host, life } = cluster.program(to);
  try {
    return await takeExpected(host, from, uuid);
  } finally {
    life.end();
  }
}
