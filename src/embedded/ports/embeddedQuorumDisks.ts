import { join } from 'node:path';
import type { HostConfig } from '../../contract/host-api/manifest.ts';
import * as diskErrors from '../../host/adapters/linux/quorum-disk/diskErrors.ts';
import { checkOwner, checkWritable, claimDisk } from '../../host/adapters/linux/quorum-disk/diskFiles.ts';
import { type Host } from '../../host/host.ts';
import type { Files } from '../../host/ports/files.ts';
import type { MountedDisk, QuorumDisks } from '../../host/ports/quorumDisks.ts';
import { type FolderMounts } from '../../host/ports/quorumDisks.ts';
import { workingFolder } from '../../host/store/mirrors/copiedDisks.ts';
import { sleepOn, type WorldClock } from '../time/worldClock.ts';
import type { Timing } from '../timing.ts';
import type { Boot } from '../world/boot.ts';
import { quorumDiskBytes, type SharedDisk, usedBytes } from '../world/sharedStorage.ts';

export interface EmbeddedQuorumDisksOptions {
  clock: WorldClock;
  timing: Timing;
  /** The real file system. */
  files: Files;
  boot: Boot;
  /** Folder with this program's view. */
  view: string;
  disks: ReadonlyMap<string, SharedDisk>;
  config: HostConfig;
  wasFencedSince: (host: string, since: number) => boolean;
}

/** How long `Ext4QuorumDisks` waits for the tool that reads the superblock. */
const toolTimeoutMs = 15_000;

/**
 * Quorum disks as folders. A mount succeeds or fails as multi-mount protection and the engine would decide.
 */
export class EmbeddedQuorumDisks implements QuorumDisks {
  readonly #options: EmbeddedQuorumDisksOptions;

  constructor(options: EmbeddedQuorumDisksOptions) {
    this.#options = options;
  }

  folderOf(home: string): string {
    return join(this.#options.view, 'quorum', home);
  }

  async mounted(): Promise<MountedDisk[]> {
    return [...this.#options.boot.mounts].map((home) => ({
      home,
      folder: this.folderOf(home),
      source: this.#sourceOf(home),
      readOnly: this.#disk(home).fault === 'read-only',
    }));
  }

  async usage(home: string): Promise<{ size: number; used: number }> {
    const used = await usedBytes(this.#options.files, this.#disk(home));
    return { size: quorumDiskBytes, used: Math.min(used, quorumDiskBytes) };
  }

  async mount(home: string): Promise<void> {
    const { clock, timing, boot, config } = this.#options;
    const disk = this.#disk(home);
    const owner = { format: 1 as const, clusterId: config.clusterId, home };
    if (boot.mounts.has(home)) {
      await checkOwner(this.folderOf(home), owner);
      return;
    }
    const obstacle = await this.#readError(disk);
    if (obstacle !== undefined) throw diskErrors.unreadable(home, this.#sourceOf(home), obstacle);
    const before = disk.holder;
    await sleepOn(clock, this.#isGone(before) ? timing.mountMs : timing.mountWatchMs);
    if (boot.life.over) return;
    const other = disk.holder;
    if (other !== undefined && (other !== before || !other.life.over)) {
      throw diskErrors.inUse(
        home,
        this.#sourceOf(home),
        other.host,
        'Device is already active on another node.',
      );
    }
    disk.holder = boot;
    boot.mounts.add(home);
    const { nodeName } = config;
    const holder = { format: 1 as const, node: nodeName, mmpHostname: nodeName, mountedAt: clock.now() };
    try {
      await claimDisk(this.folderOf(home), owner, holder);
    } catch (error) {
      await this.unmount(home);
      throw error;
    }
  }

  async unmount(home: string): Promise<void> {
    const disk = this.#disk(home);
    if (disk.stall !== undefined && this.#options.boot.mounts.has(home)) {
      throw diskErrors.unmountFailed(home, 'target is busy.');
    }
    if (!this.#options.boot.mounts.delete(home)) return;
    if (disk.holder === this.#options.boot) disk.holder = undefined;
  }

  async canUse(home: string): Promise<boolean> {
    const disk = this.#disk(home);
    return disk.fault !== 'read-only' && (await this.#readError(disk)) === undefined;
  }

  async check(home: string): Promise<void> {
    if (!this.#options.boot.mounts.has(home)) throw diskErrors.notMounted(home);
    if (this.#disk(home).fault === 'read-only') throw diskErrors.readOnly(home);
    const { clusterId } = this.#options.config;
    await checkOwner(this.folderOf(home), { format: 1, clusterId, home });
    await checkWritable(this.folderOf(home));
  }

  /**
   * True if no host can be writing to the disk: it was unmounted, its holder was fenced, or the holder was
   * this host before its reboot.
   */
  #isGone(holder: Boot | undefined): boolean {
    if (holder === undefined) return true;
    const { boot, wasFencedSince } = this.#options;
    return holder.life.over && (holder.host === boot.host || wasFencedSince(holder.host, holder.at));
  }

  #disk(home: string): SharedDisk {
    const disk = this.#options.disks.get(home);
    if (disk === undefined) throw diskErrors.notConfigured(home);
    return disk;
  }

  #sourceOf(home: string): string {
    return this.#options.config.quorumDisks.find((disk) => disk.home === home)?.source ?? '';
  }

  /** Undefined if this host can read the disk. */
  async #readError({ fault, noPathFrom, stall }: SharedDisk): Promise<string | undefined> {
    if (fault === 'unreadable') return 'Input/output error';
    if (fault === 'gone' || noPathFrom.has(this.#options.boot.host)) return 'No such file or directory';
    if (stall === undefined) return undefined;
    await sleepOn(this.#options.clock, toolTimeoutMs);
    return 'Its storage does not answer.';
  }
}

/** For hosts that share nothing. */
export const embeddedMounts = (host: Pick<Host, 'paths'>, { mounts }: Boot): FolderMounts => ({
  folderOf: (home) => workingFolder(host, home),
  mounted: async () =>
    [...mounts].map((home) => ({
      home,
      folder: workingFolder(host, home),
      source: 'tmpfs',
      readOnly: false,
    })),
  usage: async () => ({ size: quorumDiskBytes, used: 0 }),
  attach: async (home) => void mounts.add(home),
  detach: async (home) => void mounts.delete(home),
});
