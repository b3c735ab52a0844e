import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { hostname, networkInterfaces, release } from 'node:os';
import { z } from 'zod';
import type { NfsMount } from '../../../../contract/cluster/storageLocks.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { BlockDevice } from '../../../../contract/host-api/blockDevice.ts';
import type { ForeignVm } from '../../../../contract/host-api/hostState.ts';
import { blockDevices } from '../../../../provision/blockDevices.ts';
import { type Denial, recentDenials } from '../../../../provision/denials.ts';
import { nfsMountOf } from '../../../../provision/nfs.ts';
import type {
  CpuTicks,
  Machine,
  MachineIdentity,
  Mount,
  RunningCommand,
  ThinPool,
} from '../../../ports/machine.ts';
import type { Runner } from '../../../ports/runner.ts';
import { CachedValue } from '../../../util/cachedValue.ts';
import { parseFstab, parseMeminfo, parseOsRelease, parseStat, startTicks } from '../../../util/proc.ts';
import { mountAt, mountsNow } from '../libvirt/definitions/realPath.ts';
import { toolEnvironment } from '../runner/startTool.ts';
import { LinuxUpdaters } from '../unattended/linuxUpdaters.ts';
import { findForeignVms } from './foreignVms.ts';
import { isLocked, withLockedFile } from './imageLocks.ts';
import { lacksRules } from './lacksRules.ts';
import { hasMark, withMark } from './marks.ts';
import { findRunningCommands } from './runningCommands.ts';
import { starveWatchdog } from './starveWatchdog.ts';
import { lvsCommand, parseThinPools } from './thinPools.ts';

const ticksPerSecond = 100;

/**
 * Synchronous, because these files are in memory, and because the asynchronous readFile of Node 18 stops
 * after the first page of such a file.
 */
const readProc = (name: string): string => readFileSync(`/proc/${name}`, 'utf8');

const logsTimeoutMs = 3000;
const pingTimeoutMs = 5000;
const spaceTimeoutMs = 2000;
/** `lvs` reads all disks of the host, and waits for other LVM commands. */
const lvsTimeoutMs = 10_000;
/** Reads the beginning of each disk, of which some may be slow to answer. */
const devicesTimeoutMs = 30_000;

const addressesSchema = z.array(
  z.object({
    ifname: z.string(),
    addr_info: z.array(z.object({ local: z.string(), prefixlen: z.number().int() })).default([]),
  }),
);

const linksSchema = z.array(
  z.object({
    ifname: z.string(),
    link_type: z.string().optional(),
    linkinfo: z.object({ info_kind: z.string().optional() }).optional(),
  }),
);

/** How long we rely on the kernel's list of cards or addresses to notice that one has changed. */
const networkValidMs = 10 * 60_000;

interface Address {
  card: string;
  address: string;
  prefixLength: number;
}

/** Created by `resources/host/tmpfiles` whenever systemd boots this host. */
const bootedFile = '/run/minime/booted';

export class LinuxMachine implements Machine {
  readonly updaters: LinuxUpdaters;
  readonly #runner: Runner;
  readonly #bootedFile: string;
  /** The agent asks for its identity every second. */
  readonly #lasting = new CachedValue(readLastingIdentity, { maximumAgeMs: 60_000 });
  readonly #addresses: CachedValue<Address[]>;
  readonly #cards: CachedValue<{ bridges: string[]; cards: string[] }>;

  constructor(runner: Runner, bootedPath: string = bootedFile) {
    this.#runner = runner;
    this.updaters = new LinuxUpdaters(runner);
    this.#bootedFile = bootedPath;
    this.#addresses = new CachedValue(() => this.#readAddresses(), {
      maximumAgeMs: networkValidMs,
      stamp: () => JSON.stringify(networkInterfaces()),
    });
    this.#cards = new CachedValue(() => this.#readCards(), {
      maximumAgeMs: networkValidMs,
      stamp: () => readdirSync('/sys/class/net').join('/'),
    });
  }

  async identity(): Promise<MachineIdentity> {
    const [lasting, cameUp] = [await this.#lasting.get(), timeOf(this.#bootedFile)];
    const kernel = readProc('stat');
    const init = readProc('1/stat');
    // In a container the kernel booted long before the host, so we add the start time of init.
    const kernelBoot = Number(/^btime (\d+)$/m.exec(kernel)?.[1] ?? 0);
    return {
      hostname: hostname(),
      ...lasting,
      kernel: release(),
      bootedAt: (kernelBoot + Math.floor(startTicks(init) / ticksPerSecond)) * 1000,
      bootId: `${readProc('sys/kernel/random/boot_id').trim()}-${startTicks(init)}-${cameUp}`,
    };
  }

  async cpu(): Promise<CpuTicks & { cores: number }> {
    return parseStat(readProc('stat'));
  }

  async memory(): Promise<{ total: number; free: number }> {
    const ofZfs = 'spl/kstat/zfs/arcstats';
    return parseMeminfo(readProc('meminfo'), existsSync(`/proc/${ofZfs}`) ? readProc(ofZfs) : '');
  }

  async mounts(): Promise<Mount[]> {
    return [...mountsNow()];
  }

  async plannedMountPoints(): Promise<string[]> {
    return existsSync('/etc/fstab') ? parseFstab(await readFile('/etc/fstab', 'utf8')) : [];
  }

  mountAt(path: string): Promise<Mount | undefined> {
    return mountAt(path);
  }

  withMark<T>(path: string, work: (mark: string) => Promise<T>): Promise<T | undefined> {
    return withMark(this.#runner, path, work);
  }

  hasMark(path: string, mark: string): Promise<boolean | undefined> {
    return hasMark(this.#runner, path, mark);
  }

  async nfsAt(path: string): Promise<NfsMount | undefined> {
    const mount = await mountAt(path);
    return mount?.fsType.startsWith('nfs') === true
      ? nfsMountOf(mount.folder, readProc('self/mountstats'))
      : undefined;
  }

  withLockedFile<T>(folder: string, work: (path: string) => Promise<T>): Promise<T | undefined> {
    return withLockedFile(this.#runner, folder, work);
  }

  isLocked(path: string): Promise<boolean | undefined> {
    return isLocked(this.#runner, path);
  }

  /**
   * Uses a separate process: if dead storage blocks it, we can leave it behind, unlike one of our own
   * threads.
   */
  async space(folder: string): Promise<{ size: number; free: number }> {
    const argv = ['stat', '--file-system', '--format=%S %b %f %a', '--', folder];
    const [block = 0, blocks = 0, free = 0, available = 0] = (
      await this.#runner.must(argv, { timeoutMs: spaceTimeoutMs, onStorage: true })
    )
      .trim()
      .split(' ')
      .map(Number);
    // Like df: space reserved for root is neither used nor free, and VMs can never write there.
    return { size: block * (blocks - free + available), free: block * available };
  }

  async blockDevices(reread?: string): Promise<BlockDevice[]> {
    const options = { timeoutMs: devicesTimeoutMs, onStorage: true };
    if (reread !== undefined) await this.#runner.run(['blockdev', '--flushbufs', reread], options);
    return await blockDevices({
      exec: (...argv) => this.#runner.run(argv, options),
      output: (...argv) => this.#runner.must(argv, options),
    });
  }

  async formatXfs(device: string, { label, uuid }: { label: string; uuid: string }): Promise<void> {
    // Without -f it refuses a disk that holds anything. -K: discarding all blocks of a large LUN can take minutes.
    const argv = ['mkfs.xfs', '-q', '-K', '-L', label, '-m', `reflink=1,uuid=${uuid}`, device];
    const { code, stderr } = await this.#runner.run(argv, { timeoutMs: 120_000 });
    if (code === 0) return;
    throw new MinimeError({
      kind: 'storage',
      message: `${device} could not be formatted on ${hostname()}.`,
      cause: stderr.trim().split('\n').at(-1) ?? '',
      remedy: 'Fix the cause, then try again. If mkfs.xfs is missing, install xfsprogs on all hosts.',
    });
  }

  async thinPools(): Promise<ThinPool[]> {
    try {
      return parseThinPools(
        await this.#runner.must(lvsCommand, { timeoutMs: lvsTimeoutMs, onStorage: true }),
      );
    } catch (error) {
      if (error instanceof MinimeError && error.kind === 'unsupported') return [];
      throw error;
    }
  }

  addresses(): Promise<Address[]> {
    return this.#addresses.get();
  }

  async #readAddresses(): Promise<Address[]> {
    const output = await this.#runner.must(['ip', '-json', 'address', 'show']);
    return addressesSchema
      .parse(JSON.parse(output))
      .flatMap(({ ifname, addr_info }) =>
        addr_info.map(({ local, prefixlen }) => ({ card: ifname, address: local, prefixLength: prefixlen })),
      );
  }

  async answersAt(address: string): Promise<boolean> {
    const argv = ['ping', '-n', '-q', '-c', '2', '-i', '0.3', '-W', '1', address];
    const result = await this.#runner.run(argv, { timeoutMs: pingTimeoutMs }).catch(() => undefined);
    return result?.code === 0;
  }

  async powerOff(): Promise<void> {
    // This is what `systemctl poweroff` does in the end. It asks logind first, which a logged-in user's
    // inhibitor can make refuse.
    const start = ['systemctl', 'start', '--no-block', '--job-mode=replace-irreversibly'];
    await this.#runner.must([...start, 'poweroff.target']);
  }

  async hasTool(name: string): Promise<boolean> {
    const { PATH = '' } = toolEnvironment();
    return PATH.split(':').some((folder) => existsSync(`${folder}/${name}`));
  }

  networkCards(): Promise<{ bridges: string[]; cards: string[] }> {
    return this.#cards.get();
  }

  async #readCards(): Promise<{ bridges: string[]; cards: string[] }> {
    const output = await this.#runner.must(['ip', '-json', '-details', 'link', 'show']);
    const links = linksSchema.parse(JSON.parse(output)).map((link) => ({
      name: link.ifname,
      kind: link.linkinfo?.info_kind ?? '',
      type: link.link_type ?? '',
    }));
    const bridgeKinds = ['bridge', 'openvswitch'];
    // The host's ends of VM network connections. They come and go with the VMs.
    const toVms = ['tun', 'macvtap', 'veth'];
    return {
      bridges: links.filter(({ kind }) => bridgeKinds.includes(kind)).map(({ name }) => name),
      cards: links
        .filter(({ kind, type }) => ![...bridgeKinds, ...toVms].includes(kind) && type !== 'loopback')
        .map(({ name }) => name),
    };
  }

  denials(withinMs: number): Promise<Denial[]> {
    return recentDenials((...argv) => this.#runner.run(argv, { timeoutMs: logsTimeoutMs }), withinMs);
  }

  async foreignVms(): Promise<ForeignVm[]> {
    return await findForeignVms(this.#runner, await this.mounts());
  }

  runningCommands(): Promise<RunningCommand[]> {
    return findRunningCommands();
  }

  starveWatchdog(forS: number): Promise<void> {
    return starveWatchdog(this.#runner, forS);
  }

  lacksRules(): Promise<Denial['by'] | undefined> {
    return lacksRules();
  }

  async clockSynchronised(): Promise<boolean | undefined> {
    try {
      const answer = await this.#runner.run(['timedatectl', 'show', '--property=NTPSynchronized', '--value']);
      return answer.code === 0 ? answer.stdout.trim() === 'yes' : undefined;
    } catch (error) {
      if (error instanceof MinimeError) return undefined;
      throw error;
    }
  }
}

/**
 * Time of the last write in Unix milliseconds. 0 if the file does not exist, as on a host that belongs to no
 * cluster yet.
 */
function timeOf(path: string): number {
  // /run is in memory.
  return Math.floor(statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0);
}

async function readLastingIdentity(): Promise<
  Pick<MachineIdentity, 'machineId' | 'distribution' | 'dmiUuid'>
> {
  return {
    machineId: (await readFile('/etc/machine-id', 'utf8')).trim(),
    distribution: parseOsRelease(await readFile('/etc/os-release', 'utf8')),
    dmiUuid: await readFile('/sys/class/dmi/id/product_uuid', 'utf8').then(
      (text) => text.trim().toLowerCase(),
      () => undefined,
    ),
  };
}
