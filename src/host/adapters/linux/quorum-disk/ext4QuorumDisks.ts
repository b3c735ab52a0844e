import { mkdir } from 'node:fs/promises';
import { constants } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { knowsNosymfollow } from '../../../../contract/host-api/mountVersion.ts';
import { rewriteStartCommand } from '../../../../provision/directIo.ts';
import { storageHangs, withTimeout } from '../../../../util/time.ts';
import type { Machine, Mount } from '../../../ports/machine.ts';
import type { MountedDisk, QuorumDisks } from '../../../ports/quorumDisks.ts';
import type { Runner } from '../../../ports/runner.ts';
import { checkerOf, checkFileSystem, isUnusedHere } from './checker.ts';
import * as diskErrors from './diskErrors.ts';
import { checkOwner, checkWritable, claimDisk } from './diskFiles.ts';
import { parseHolder } from './holder.ts';
import { LoopDevices } from './loopDevices.ts';
import type { Owner } from './owner.ts';
import { decideMmp, diskLabel, type MmpBlock, parseDumpe2fs, type Superblock } from './superblock.ts';

/** Multi-mount protection alone takes 11 s or more to watch a disk. */
const mountTimeoutMs = 60_000;
const toolTimeoutMs = 15_000;
const answerTimeoutMs = 5_000;
const unmountTries = 20;
const unmountRetryMs = 500;

export interface Ext4QuorumDisksOptions {
  runner: Runner;
  machine: Machine;
  config: () => Promise<HostConfig | undefined>;
  /** Folder with one mount point per home host. */
  folder: string;
  /** True if `node` is not a cluster member now and was fenced at or after `since` (Unix milliseconds). */
  wasFencedSince: (node: string, since: number) => Promise<boolean>;
  /** Unix milliseconds. */
  now: () => number;
  log: (message: string) => void;
}

type ConfiguredDisk = HostConfig['quorumDisks'][number];

/** Quorum disks as ext4 file systems, on shared devices or in image files on shared storage. */
export class Ext4QuorumDisks implements QuorumDisks {
  readonly #options: Ext4QuorumDisksOptions;
  readonly #loops: LoopDevices;

  constructor(options: Ext4QuorumDisksOptions) {
    this.#options = options;
    this.#loops = new LoopDevices(options.runner);
  }

  folderOf(home: string): string {
    return join(this.#options.folder, home);
  }

  async mounted(): Promise<MountedDisk[]> {
    const prefix = `${this.#options.folder}/`;
    const mounts = (await this.#options.machine.mounts()).filter(({ folder }) => folder.startsWith(prefix));
    // If several are mounted on one folder, the last one hides the others.
    const byFolder = new Map(mounts.map((mount) => [mount.folder, mount]));
    // A disk mounted without `nosymfollow` counts as not mounted: we must not write to it, and Pacemaker's
    // monitor has it remounted.
    const ours = [...byFolder.values()].filter(({ refusesLinks }) => refusesLinks);
    return ours.map(({ folder, source, readOnly }) => ({
      home: folder.slice(prefix.length),
      folder,
      source,
      readOnly,
    }));
  }

  async usage(home: string): Promise<{ size: number; used: number }> {
    const { size, free } = await this.#options.machine.space(this.folderOf(home));
    return { size, used: size - free };
  }

  async mount(home: string): Promise<void> {
    const { disk, owner, self } = await this.#configured(home);
    const present = await this.#mountAt(this.folderOf(home));
    if (present?.refusesLinks) {
      await checkOwner(this.folderOf(home), owner);
      return;
    }
    if (present !== undefined) await this.unmount(home);
    const isNew = await this.#mountOnce(disk, owner, self);
    if (!isNew) return;
    // `debugfs` finds the files of a first mount only after the journal has been written back.
    await this.unmount(home);
    await this.#mountOnce(disk, owner, self);
  }

  async unmount(home: string): Promise<void> {
    const folder = this.folderOf(home);
    const wasMounted = (await this.#mountAt(folder)) !== undefined;
    for (let tries = 1; (await this.#mountAt(folder)) !== undefined; tries++) {
      const result = await this.#options.runner.run(['umount', folder], { timeoutMs: toolTimeoutMs });
      if (result.code === 0) continue;
      // Only vmcl uses this folder, and only briefly, but an admin may have a shell open in it.
      if (tries >= unmountTries) throw diskErrors.unmountFailed(home, result.stderr);
      await sleep(unmountRetryMs);
    }
    const { disk } = await this.#configured(home);
    // An earlier umount(8) may still wait for storage that hangs: the mount disappears first, and the last
    // writes follow.
    if (!wasMounted && !(await this.#isUnused(disk))) throw diskErrors.stillWritten(home);
    if (disk.kind === 'image') await this.#loops.detach(disk.source);
  }

  async canUse(home: string): Promise<boolean> {
    const { source } = (await this.#configured(home)).disk;
    const run = (argv: string[]) =>
      this.#options.runner.run(argv, { timeoutMs: answerTimeoutMs, onStorage: true });
    try {
      const { code, stdout } = await run(['dumpe2fs', '-h', source]);
      if (code !== 0) return false;
      // Nothing may be written to another disk.
      if (parseDumpe2fs(stdout).label !== diskLabel) return true;
      // ext4 leaves the first sector alone, so it can be written back even if another host mounts the disk meanwhile.
      const written = await run(rewriteStartCommand(source));
      // Disks with larger sectors refuse this. Only a mount can tell whether they can be written.
      return written.code === 0 || written.code === constants.errno.EINVAL;
    } catch (error) {
      if (error instanceof MinimeError && error.info.kind === 'timeout') return false;
      throw error;
    }
  }

  async check(home: string): Promise<void> {
    const folder = this.folderOf(home);
    const mount = await this.#mountAt(folder);
    if (!mount?.refusesLinks) throw diskErrors.notMounted(home);
    if (mount.readOnly) throw diskErrors.readOnly(home);
    const { owner } = await this.#configured(home);
    const look = async (): Promise<void> => {
      await checkOwner(folder, owner);
      await checkWritable(folder);
    };
    await withTimeout(look(), answerTimeoutMs, {
      message: `The quorum disk of ${home} does not answer.`,
      remedy: storageHangs,
    });
  }

  async #isUnused({ kind, source }: ConfiguredDisk): Promise<boolean> {
    const devices = kind === 'image' ? await this.#loops.of(source) : [source];
    return (await Promise.all(devices.map(isUnusedHere))).every(Boolean);
  }

  async #mountAt(folder: string): Promise<Mount | undefined> {
    return (await this.#options.machine.mounts()).findLast((mount) => mount.folder === folder);
  }

  async #configured(home: string): Promise<{ disk: ConfiguredDisk; owner: Owner; self: string }> {
    const config = await this.#options.config();
    const disk = config?.quorumDisks.find((candidate) => candidate.home === home);
    if (config === undefined || disk === undefined) throw diskErrors.notConfigured(home);
    return { disk, owner: { format: 1, clusterId: config.clusterId, home }, self: config.nodeName };
  }

  /** True if the disk was never used before. */
  async #mountOnce(disk: ConfiguredDisk, owner: Owner, self: string): Promise<boolean> {
    const { home } = disk;
    const device = disk.kind === 'image' ? await this.#loops.attach(disk.source) : disk.source;
    try {
      await this.#mountDevice(device, disk, self);
    } catch (error) {
      if (disk.kind === 'image') await this.#loops.detach(disk.source);
      throw error;
    }
    try {
      // The kernel's name of this host, which can differ from its node name.
      const mmpHostname = (await this.#superblock(device, home)).mmp?.hostname ?? '';
      const holder = { format: 1 as const, node: self, mmpHostname, mountedAt: this.#options.now() };
      return await claimDisk(this.folderOf(home), owner, holder);
    } catch (error) {
      await this.unmount(home);
      throw error;
    }
  }

  async #mountDevice(device: string, { home, source }: ConfiguredDisk, self: string): Promise<void> {
    const { runner, log } = this.#options;
    const folder = this.folderOf(home);
    const { label, needsCheck, mmp } = await this.#superblock(device, home);
    if (label !== diskLabel) throw diskErrors.notAQuorumDisk(home, device, label);
    const holder = await this.#holder(device, mmp);
    const decision = await this.#decide(device, mmp, holder, self);
    log(
      `quorum disk of ${home}: ${mmp?.state ?? 'unprotected'}, last held by ${holder ?? 'nobody known'}: ${decision}`,
    );
    if (decision === 'clear') {
      const argv = ['tune2fs', '-f', '-E', 'clear_mmp', device];
      const { code, stderr } = await runner.run(argv, { timeoutMs: toolTimeoutMs });
      if (code !== 0) throw diskErrors.unwritable(home, device, stderr);
    }
    if (decision === 'watch' && mmp?.state === 'fsck') {
      throw diskErrors.beingChecked(home, source, holder ?? mmp.hostname);
    }
    if (needsCheck) await checkFileSystem(runner, device, { home, self, source });
    await mkdir(folder, { recursive: true, mode: 0o700 });
    const options = 'nodev,nosuid,noexec,nosymfollow,noatime,errors=remount-ro';
    const argv = ['mount', '-t', 'ext4', '-o', options, device, folder];
    const result = await runner.run(argv, { timeoutMs: mountTimeoutMs });
    if (result.code === 0) return await this.#mustRefuseLinks(home);
    const { stdout: tool } = await runner.run(['mount', '--version'], { timeoutMs: toolTimeoutMs });
    if (!knowsNosymfollow(tool)) throw diskErrors.followsLinks(home, tool.trim());
    throw decision === 'watch'
      ? diskErrors.inUse(home, device, holder ?? mmp?.hostname ?? 'another host', result.stderr)
      : diskErrors.mountFailed(home, device, result.stderr);
  }

  /** Kernels that do not know the mount option ignore it. */
  async #mustRefuseLinks(home: string): Promise<void> {
    const mount = await this.#mountAt(this.folderOf(home));
    if (mount?.refusesLinks) return;
    const { kernel } = await this.#options.machine.identity();
    await this.unmount(home);
    throw diskErrors.followsLinks(home, `Linux ${kernel}`);
  }

  async #superblock(device: string, home: string): Promise<Superblock> {
    const result = await this.#options.runner.run(['dumpe2fs', '-h', device], { timeoutMs: toolTimeoutMs });
    if (result.code !== 0) throw diskErrors.unreadable(home, device, result.stderr);
    return parseDumpe2fs(result.stdout);
  }

  /** Undefined if the holder cannot be determined for sure. */
  async #holder(device: string, mmp: MmpBlock | undefined): Promise<string | undefined> {
    const checker = checkerOf(mmp);
    if (checker !== undefined) return checker;
    const argv = ['debugfs', '-R', 'cat /holder', device];
    const result = await this.#options.runner.run(argv, { timeoutMs: toolTimeoutMs });
    return result.code === 0 ? parseHolder(result.stdout, mmp)?.node : undefined;
  }

  async #decide(
    device: string,
    mmp: MmpBlock | undefined,
    holder: string | undefined,
    self: string,
  ): Promise<ReturnType<typeof decideMmp>> {
    const { bootedAt } = await this.#options.machine.identity();
    const doubtful = mmp !== undefined && mmp.state !== 'clean' && holder !== undefined && holder !== self;
    const holderFenced = doubtful && (await this.#options.wasFencedSince(holder, mmp.updatedAt));
    const unusedHere = mmp?.state === 'fsck' && (await isUnusedHere(device));
    return decideMmp(mmp, { holder, self, bootedAt, holderFenced, unusedHere });
  }
}
