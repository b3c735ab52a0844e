import { writeFile } from 'node:fs/promises';
import { MinimeError } from '../../src/contract/errors.ts';
import { breakDisk, type DiskTrouble, mendDisk } from './brokenDisks.ts';
import { type CommandOptions, type CommandResult, commandFailed } from './command.ts';
import { devicePath } from './disks.ts';
import { Guests } from './guests.ts';
import type { GuestOptions } from './guestXml.ts';
import { cachedImage, ensureImage, type Image } from './image/image.ts';
import { bringUp, prepareState, switchOn, takeDown } from './lifecycle.ts';
import { ensureLayer, likeRelease } from './like/layer.ts';
import { withLock } from './lock.ts';
import { execIn, isPowered, waitUntilUp } from './machine/container.ts';
import { checkKeepLocks, type KeepLocks } from './machine/keptLocks.ts';
import { cutPower } from './machine/powerCut.ts';
import { hostKeyFingerprint, knownHostsPath, labKeyPath } from './machine/rootfs.ts';
import {
  hostDirectory,
  type Like,
  labNameSchema,
  lockPath,
  maximumHosts,
  type Release,
  releases,
  sharedPath,
} from './names.ts';
import { applyPartition, hostAddresses, managementAddress, setCable, writeCabling } from './network.ts';
import { requirePrerequisites } from './prerequisites.ts';
import { type LabState, readState, writeState } from './state.ts';

export interface LabHost {
  /** Host name: n1, n2, … */
  name: string;
  /** Address on the management network, reachable from this machine. */
  address: string;
  /** Addresses on heartbeat links 1 and 2. */
  heartbeatAddresses: [string, string];
  sshPort: 22;
  /** `SHA256:…` of its ed25519 host key. */
  hostKeyFingerprint: string;
}

export interface LabDevices {
  /** The raw shared disk for SBD. */
  poisonPill: string;
  /** One disk per host, by host name; every host sees all of them. */
  quorum: Record<string, string>;
  /** A disk with a foreign ext4 file system. Every check must refuse it. */
  withData: string;
  /** An empty disk. */
  spare: string;
}

export interface UpOptions {
  name: string;
  /** 1 to 32, default 3. If a running lab has fewer, hosts are added. */
  hosts?: number;
  /** Debian release of the hosts. By default 13, or that of the existing lab. */
  release?: Release;
  /** Gives the hosts the differences of this distribution. By default none, or those of the existing lab. */
  like?: Like | undefined;
  /** Makes the shared directory behave like NFS in every power cut; see `setKeepLocks`. */
  keepLocks?: KeepLocks;
  /** True if new hosts test themselves unasked, as real ones do. That takes both cores for a minute after each deployment. */
  selfTests?: boolean;
  /** False: hosts that boot from now on see neither the shared disks nor the shared directory. */
  sharedStorage?: boolean;
  onProgress?: (message: string) => void;
}

const silent = (): void => undefined;

/**
 * Real hypervisor hosts on this machine: containers with systemd, sshd and libvirt, with their own networks
 * and disks.
 */
export class Lab {
  readonly name: string;
  /** Debian release of the hosts. */
  readonly release: Release;
  /** The distribution that they imitate. */
  readonly like: Like | undefined;
  readonly hosts: readonly LabHost[];
  readonly guests: Guests;
  /** Address of this machine on the management network. */
  readonly ownAddress: string;
  readonly #image: Image;

  private constructor(state: LabState, hosts: LabHost[], image: Image) {
    this.name = state.name;
    this.release = state.release;
    this.like = state.like;
    this.hosts = hosts;
    this.ownAddress = managementAddress(state.slot);
    this.#image = image;
    this.guests = new Guests(state.name, (host, argv, options) => this.exec(host, argv, options));
  }

  /** Brings a lab up, or completes and repairs an existing one. Hosts that are off are switched on. */
  static async up(options: UpOptions): Promise<Lab> {
    const name = checkName(options.name);
    const count = options.hosts ?? 3;
    const onProgress = options.onProgress ?? silent;
    if (!Number.isInteger(count) || count < 1 || count > maximumHosts) {
      throw new MinimeError({ kind: 'invalid-input', message: `A lab has 1 to ${maximumHosts} hosts.` });
    }
    const keepLocks = options.keepLocks === undefined ? undefined : checkKeepLocks(options.keepLocks);
    await requirePrerequisites();
    return await locked(name, onProgress, async () => {
      const present = await readState(name);
      const system = chooseSystem(options, present);
      const image =
        present === undefined ? await imageOf(system, onProgress) : await cachedImage(present.image);
      const state = await prepareState(name, count, system, image);
      if (keepLocks !== undefined) state.keepLocks = keepLocks;
      if (options.selfTests === true) state.selfTests = true;
      if (options.sharedStorage === false) state.sharesNothing = true;
      await writeState(state);
      await bringUp(state, image, onProgress);
      return await Lab.#open(state);
    });
  }

  /** A lab of new hosts. First removes what a killed run left of the last one. */
  static async fresh(options: UpOptions): Promise<Lab> {
    await Lab.down(options.name, options.onProgress);
    return await Lab.up(options);
  }

  /** Connects to an existing lab, created by this process or another. */
  static async attach(name: string): Promise<Lab> {
    const state = await readState(checkName(name));
    if (state === undefined) {
      throw new MinimeError({
        kind: 'not-found',
        message: `There is no lab ${name}.`,
        remedy: `Bring it up with "npm run lab -- up --lab ${name}".`,
      });
    }
    return await Lab.#open(state);
  }

  /** Removes everything of a lab, even if `up` did not finish. Throws if something cannot be removed. */
  static async down(name: string, onProgress: (message: string) => void = silent): Promise<void> {
    await locked(checkName(name), onProgress, () => takeDown(name));
  }

  static async #open(state: LabState): Promise<Lab> {
    const hosts = await Promise.all(state.hosts.map((host) => describeHost(state, host)));
    return new Lab(state, hosts, await cachedImage(state.image));
  }

  down(): Promise<void> {
    return Lab.down(this.name);
  }

  /** Private key that is accepted by every account of every host. */
  get sshKeyPath(): string {
    return labKeyPath(this.name);
  }

  /** An OpenSSH known_hosts file with the keys of all hosts. */
  get knownHostsPath(): string {
    return knownHostsPath(this.name);
  }

  /** The directory on this machine that the hosts see as /srv/vms. */
  get sharedDirectory(): string {
    return sharedPath(this.name);
  }

  get devices(): LabDevices {
    return {
      poisonPill: devicePath('sbd'),
      quorum: Object.fromEntries(this.hosts.map((host) => [host.name, devicePath(`qd-${host.name}`)])),
      withData: devicePath('data'),
      spare: devicePath('spare'),
    };
  }

  host(name: string): LabHost {
    const host = this.hosts.find((candidate) => candidate.name === name);
    if (host !== undefined) return host;
    throw new MinimeError({
      kind: 'not-found',
      message: `Lab ${this.name} has no host ${name}.`,
      remedy: `Its hosts are ${this.hosts.map((candidate) => candidate.name).join(', ')}.`,
    });
  }

  /** Runs a program in a host as root, without SSH. Rejects with `unreachable` if the host is off. */
  async run(host: string, argv: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
    return await execIn(this.name, this.host(host).name, argv, options);
  }

  /** Like `run`, but returns standard output. Throws `tool-failed` unless the program exits with 0. */
  async exec(host: string, argv: readonly string[], options: CommandOptions = {}): Promise<string> {
    const result = await this.run(host, argv, options);
    if (result.exitCode !== 0) throw commandFailed(argv, result, host);
    return result.stdout;
  }

  async isPowered(host: string): Promise<boolean> {
    return await isPowered(this.name, this.host(host).name);
  }

  /** Cuts the power of hosts, at the same moment: none of them notices that another one is gone. */
  async kill(...hosts: string[]): Promise<void> {
    await this.cutPower(hosts);
  }

  /** Like `kill`. `keepLocks` replaces the setting of the lab for this power cut. */
  async cutPower(hosts: readonly string[], { keepLocks }: { keepLocks?: KeepLocks } = {}): Promise<void> {
    for (const host of hosts) this.host(host);
    await locked(this.name, silent, async () => {
      const keep = checkKeepLocks(keepLocks ?? (await readState(this.name))?.keepLocks ?? 0);
      await Promise.all(hosts.map((host) => cutPower(this.name, host, keep)));
    });
  }

  /** Sets how long the locks of a host in the shared directory stay after each later power cut, as on NFS. */
  async setKeepLocks(keepLocks: KeepLocks): Promise<void> {
    await this.#change(async (state) => {
      state.keepLocks = checkKeepLocks(keepLocks);
    });
  }

  /** Switches a host on and waits until it answers SSH. */
  async boot(host: string): Promise<void> {
    await this.powerOn(host);
    await this.waitUntilUp(host);
  }

  /** Switches a host on without waiting for it to boot. */
  async powerOn(host: string): Promise<void> {
    this.host(host);
    await this.#change(async (state) => {
      if (!(await isPowered(this.name, host))) await switchOn(state, host, this.#image);
    });
  }

  /** Waits until a host that is starting or rebooting answers SSH. */
  async waitUntilUp(host: string): Promise<void> {
    await waitUntilUp(this.name, host, this.host(host).address);
  }

  /**
   * Sets how long a host takes after a reset until its system begins to boot. Many servers need minutes; the
   * default here is nothing.
   */
  async setFirmwareTime(host: string, seconds: number): Promise<void> {
    await writeFile(`${hostDirectory(this.name, this.host(host).name)}/firmware-s`, `${seconds}\n`);
  }

  /**
   * Separates these hosts from all others on every network, and replaces an earlier partition. This machine
   * still reaches all.
   */
  async partition(hosts: readonly string[]): Promise<void> {
    for (const host of hosts) this.host(host);
    await this.#change(async (state) => {
      state.partition = [...hosts];
      await applyPartition(state);
    });
  }

  /** Ends a partition and reconnects all cables. */
  async heal(): Promise<void> {
    await this.#change(async (state) => {
      const cut = state.cutLinks;
      state.partition = [];
      state.cutLinks = [];
      await applyPartition(state);
      for (const { host, link } of cut) await this.#applyCable(state, host, link, true);
    });
  }

  /** Pulls a network cable. Link 0 is management, 1 and 2 are the heartbeat links. */
  async cutLink(host: string, link: number): Promise<void> {
    await this.#setLink(host, link, false);
  }

  async mendLink(host: string, link: number): Promise<void> {
    await this.#setLink(host, link, true);
  }

  /** Breaks a shared disk on all hosts. `disk` is its short name: `qd-n1`, `sbd`, `spare`, … */
  async breakDisk(disk: string, trouble: DiskTrouble = 'unwritable'): Promise<void> {
    await this.#change((state) => breakDisk(state, disk, trouble));
  }

  async mendDisk(disk: string): Promise<void> {
    await this.#change((state) => mendDisk(state, disk));
  }

  async #setLink(host: string, link: number, up: boolean): Promise<void> {
    this.host(host);
    if (![0, 1, 2].includes(link)) {
      throw new MinimeError({
        kind: 'invalid-input',
        message: `A host has no link ${link}: link 0 is management, 1 and 2 are the heartbeat links.`,
      });
    }
    await this.#change(async (state) => {
      const others = state.cutLinks.filter((cut) => cut.host !== host || cut.link !== link);
      state.cutLinks = up ? others : [...others, { host, link }];
      await this.#applyCable(state, host, link, up);
    });
  }

  async #applyCable(state: LabState, host: string, link: number, up: boolean): Promise<void> {
    await writeCabling(state, host);
    if (await isPowered(this.name, host)) await setCable(state, host, link, up);
  }

  /** Adds a virtual machine to a host's libvirt; see `GuestOptions`. */
  async addVm(
    host: string,
    options: GuestOptions,
    onProgress: (message: string) => void = silent,
  ): Promise<void> {
    await this.guests.add(this.host(host).name, options, onProgress);
  }

  async startVm(host: string, vm: string): Promise<void> {
    await this.guests.start(host, vm);
  }

  async stopVm(host: string, vm: string): Promise<void> {
    await this.guests.stop(host, vm);
  }

  /** Current faults: pulled cables and isolated hosts. */
  async faults(): Promise<Pick<LabState, 'cutLinks' | 'partition'>> {
    const state = await readState(this.name);
    return { cutLinks: state?.cutLinks ?? [], partition: state?.partition ?? [] };
  }

  /** Changes the lab's state under its lock. The state is written only if `work` succeeds. */
  async #change(work: (state: LabState) => Promise<void>): Promise<void> {
    await locked(this.name, silent, async () => {
      const state = await readState(this.name);
      if (state === undefined) {
        throw new MinimeError({ kind: 'not-found', message: `Lab ${this.name} was brought down.` });
      }
      await work(state);
      await writeState(state);
    });
  }
}

type System = Pick<LabState, 'release' | 'like'>;

export const systemName = ({ release, like }: System): string =>
  `Debian ${release}${like === undefined ? '' : ` like ${like}`}`;

/** Throws if there is no such system, or if the existing lab has another. */
function chooseSystem(options: UpOptions, present: LabState | undefined): System {
  const release = options.release ?? present?.release ?? releases[0];
  const like = options.like ?? present?.like;
  if (present !== undefined && (present.release !== release || present.like !== like)) {
    throw new MinimeError({
      kind: 'conflict',
      message: `The hosts of lab ${present.name} run ${systemName(present)}, not ${systemName({ release, like })}.`,
      remedy: `Bring it down first: "npm run lab -- down --lab ${present.name}".`,
    });
  }
  if (like !== undefined && release !== likeRelease) {
    throw new MinimeError({
      kind: 'invalid-input',
      message: `Only Debian ${likeRelease} can imitate ${like}.`,
      remedy: 'Leave out --release.',
    });
  }
  return { release, like };
}

/** Builds the image first if it is not cached. */
export const imageOf = ({ release, like }: System, onProgress: (message: string) => void): Promise<Image> =>
  like === undefined ? ensureImage(release, onProgress) : ensureLayer(like, onProgress);

function checkName(name: string): string {
  const parsed = labNameSchema.safeParse(name);
  if (parsed.success) return parsed.data;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `"${name}" cannot name a lab: ${parsed.error.issues[0]?.message}.`,
  });
}

const locked = <T>(name: string, onProgress: (message: string) => void, work: () => Promise<T>): Promise<T> =>
  withLock(
    lockPath(name),
    () => onProgress(`Waiting for another process that is working on lab ${name}.`),
    work,
  );

async function describeHost(state: LabState, name: string): Promise<LabHost> {
  const { management, heartbeat } = hostAddresses(state.slot, name);
  return {
    name,
    address: management,
    heartbeatAddresses: heartbeat,
    sshPort: 22,
    hostKeyFingerprint: await hostKeyFingerprint(state.name, name),
  };
}
