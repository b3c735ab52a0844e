import { MinimeError } from '../../contract/errors.ts';
import type { VmSnapshot } from '../../contract/vm/vmSnapshot.ts';
import { type SnapshotChange } from '../../contract/vm/vmSnapshot.ts';
import type { RefusedSnapshot, Snapshot, VmSnapshots } from '../../host/ports/hypervisor.ts';
import type { WorldClock } from '../time/worldClock.ts';
import { domainOf } from '../world/domains.ts';
import type { EmbeddedHost } from '../world/embeddedHost.ts';

export interface EmbeddedSnapshotsOptions {
  clock: WorldClock;
  host: EmbeddedHost;
  tell: (text: string) => void;
}

/**
 * As with libvirt, a VM with snapshots cannot be migrated, and its definition arrives on another host without
 * them.
 */
export class EmbeddedSnapshots implements VmSnapshots {
  readonly #options: EmbeddedSnapshotsOptions;

  constructor(options: EmbeddedSnapshotsOptions) {
    this.#options = options;
  }

  keptOf(uuid: string): readonly Snapshot[] {
    return this.#options.host.keptSnapshots.get(uuid)?.snapshots ?? [];
  }

  async keep(uuid: string, snapshots: readonly Snapshot[]): Promise<void> {
    const { clock, host } = this.#options;
    if (snapshots.length === 0) host.keptSnapshots.delete(uuid);
    else host.keptSnapshots.set(uuid, { since: clock.now(), snapshots });
  }

  async waiting(): Promise<{ uuid: string; since: number }[]> {
    return [...this.#options.host.keptSnapshots].map(([uuid, { since }]) => ({ uuid, since }));
  }

  async restore(uuid: string): Promise<RefusedSnapshot[]> {
    const { host, tell } = this.#options;
    const domain = host.domains.get(uuid);
    const kept = this.keptOf(uuid);
    if (domain === undefined || kept.length === 0) return [];
    this.#know(uuid, [...(domain.content.snapshots ?? []), ...kept]);
    host.keptSnapshots.delete(uuid);
    tell(`${domain.name} has its snapshots`);
    return [];
  }

  async setAside(uuid: string): Promise<void> {
    const known = this.#options.host.domains.get(uuid)?.content.snapshots ?? [];
    if (known.length === 0) return;
    await this.keep(uuid, [...this.keptOf(uuid), ...known]);
    this.#know(uuid, []);
  }

  async list(uuid: string): Promise<VmSnapshot[]> {
    return this.#options.host.reverts?.has(uuid) === true
      ? [{ name: 'before', description: '', at: 0, hasMemory: false, isCurrent: true }]
      : [];
  }

  async change(uuid: string, { what }: SnapshotChange): Promise<void> {
    const revert = this.#options.host.reverts?.get(uuid);
    if (what === 'revert' && revert !== undefined) return revert();
    throw new MinimeError({
      kind: 'unsupported',
      message: 'VMs of the embedded cluster have no disks to take snapshots of.',
    });
  }

  #know(uuid: string, snapshots: Snapshot[]): void {
    const { domains } = this.#options.host;
    const domain = domains.get(uuid);
    if (domain === undefined) return;
    const { snapshots: _, ...content } = domain.content;
    const known = domainOf(snapshots.length === 0 ? content : { ...content, snapshots });
    domains.set(uuid, { ...known, autostart: domain.autostart });
  }
}
