import { mkdir, open, readdir, rm, writeFile } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { MinimeError } from '../../../../../contract/errors.ts';
import { isDisk } from '../../../../../contract/vm/passedDevice.ts';
import type { TrialObstacle } from '../../../../../contract/vm/trial.ts';
import { systemClock } from '../../../../ports/clock.ts';
import type {
  TrialOptions,
  TrialOrigin,
  TrialResult,
  VmContent,
  VmTrials,
} from '../../../../ports/hypervisor.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { parseDomain } from '../definitions/domainXml.ts';
import { type OwnCards, ownCardsOf } from '../devices/ownCards.ts';
import { type DeviceSources, linuxDevices } from '../devices/passedDevices.ts';
import { reasonOf } from '../failures.ts';
import { reachByTcp } from '../migration/migrationRoute.ts';
import { libvirtPaths } from '../paths.ts';
import { destroyVm, type Kernel, linuxKernel } from '../processes/destroy.ts';
import { qemuProcesses, readInMemory } from '../processes/processes.ts';
import { qemuOwner, removeTpm } from '../state-files/stateFiles.ts';
import { parseUuidList, type Virsh } from '../virsh.ts';
import { judgeDevices } from './deviceObstacles.ts';
import { type DiskVerdict, judgeDisks } from './disks/diskObstacles.ts';
import { readSecrets, secretObstacles } from './disks/secrets.ts';
import { EqualDomains } from './equalDomains.ts';
import { judgeHostThings } from './judgeHostThings.ts';
import { freePages, judgeMemory } from './judgeMemory.ts';
import { definedVm, filesLeftBy, trialVm, undefineTrial } from './mark.ts';
import { isShortOfMemory, isWithoutReason, obstacleOf } from './obstacleOf.ts';
import { surroundings } from './surroundings.ts';
import { cpuShares, isAboutLimits, type TrialDomain, trialDomain } from './trialDomain.ts';

/** A start that takes longer is hanging. */
const startMs = 30_000;
const lookEveryMs = 50;
/** Enough for QEMU to accept it as a disk. On a tmpfs, and never written to. */
const diskBytes = 2 ** 20;

/** The VMs of this host by uuid, and why the trial VM did not start. */
interface Started {
  vms: ReadonlyMap<string, string>;
  obstacles: TrialObstacle[];
  leftOut: string[];
}

/** Starts trial VMs in libvirt: paused, without a definition, and only for a moment. */
export class LibvirtTrials implements VmTrials {
  readonly #runner: Runner;
  readonly #virsh: Virsh;
  readonly #folder: string;
  readonly #sources: DeviceSources;
  readonly #kernel: Kernel;
  readonly #equal = new EqualDomains(systemClock);
  /** Undefined once this host has turned out not to limit VMs. */
  #shares: number | undefined = cpuShares();

  /** `runFolder`: on a tmpfs. */
  constructor(
    runner: Runner,
    virsh: Virsh,
    runFolder: string,
    sources: DeviceSources = linuxDevices,
    kernel: Kernel = linuxKernel,
  ) {
    this.#kernel = kernel;
    this.#runner = runner;
    this.#virsh = virsh;
    this.#folder = join(runFolder, 'trial');
    this.#sources = sources;
  }

  async run(content: VmContent, origin: TrialOrigin, options: TrialOptions = {}): Promise<TrialResult> {
    const { xml } = content;
    const devicesHere = (): ReturnType<DeviceSources['devices']> => this.#sources.devices();
    const cards = await ownCardsOf(xml, { virsh: this.#virsh, devices: devicesHere });
    // Before the start, which takes huge pages itself.
    const memory = await judgeMemory(xml, totalmem());
    const beside = Promise.all([
      this.#judgeDevices(content, cards),
      this.#judgeDisks(content, origin),
      judgeHostThings(this.#runner, parseDomain(xml).hostThings ?? []),
    ]);
    // We only wait for these checks if the start gave a result.
    beside.catch(() => undefined);
    const started = await this.#start(content, cards, options, this.#shares);
    const [judged, disks, things] = await unlessCalledOff(beside, options.signal);
    const devices = [...judged.devices, ...memory.devices];
    const obstacles = [
      ...started.obstacles,
      ...judged.obstacles,
      ...memory.obstacles,
      ...nameTaken(xml, started.vms),
      ...disks.obstacles,
      ...things.obstacles,
    ];
    return {
      // The start may have failed for a reason that we also found otherwise.
      obstacles: obstacles.filter(
        ({ title }, index) => obstacles.findIndex((each) => each.title === title) === index,
      ),
      leftOut: [...new Set([judged, started, disks, things].flatMap(({ leftOut }) => leftOut))],
      ...(devices.length === 0 ? {} : { devices }),
    };
  }

  async clear(): Promise<void> {
    const listed = await this.#virsh.run(['list', '--all', '--uuid']);
    if (listed.includes(trialVm.uuid) || (await hasProcess())) await this.#end();
    await this.#tidyUp();
    // Left by a power cut during a restore.
    if (listed.includes(definedVm.uuid)) await this.#virsh.run(undefineTrial);
  }

  surroundings(): Promise<string> {
    return surroundings();
  }

  async freeDevices(): Promise<ReadonlyMap<string, number>> {
    const [devices, pages] = await Promise.all([this.#sources.devices(), freePages()]);
    const free = new Map(pages);
    for (const { type, isFree } of devices) free.set(type, (free.get(type) ?? 0) + (isFree ? 1 : 0));
    return free;
  }

  async #judgeDisks(content: VmContent, origin: TrialOrigin): Promise<DiskVerdict> {
    const [runner, virsh] = [this.#runner, this.#virsh];
    const secrets = await readSecrets(virsh, content.xml);
    const sources = { runner, virsh, disks: this.#sources, secrets, reach: reachByTcp };
    const { obstacles, leftOut } = await judgeDisks(sources, content, origin);
    return { obstacles: [...obstacles, ...secretObstacles(content.xml, secrets)], leftOut };
  }

  /** The devices of this host are read only if the VM has any. */
  async #judgeDevices(content: VmContent, cards: OwnCards): Promise<ReturnType<typeof judgeDevices>> {
    const isAny = content.devices?.some((device) => !isDisk(device)) === true;
    return judgeDevices(content, cards, isAny ? await this.#sources.devices() : []);
  }

  async #start(
    content: VmContent,
    cards: OwnCards,
    options: TrialOptions,
    shares: number | undefined,
  ): Promise<Started> {
    const { signal, hostFingerprint } = options;
    const domain = trialDomain(content.xml, {
      ...trialVm,
      disk: (index) => join(this.#folder, `disk.${index}`),
      nvram: join(this.#folder, 'nvram'),
      ownCardNetworks: cards.networks,
      shares,
    });
    const { leftOut } = domain;
    const like = { xml: domain.xml, nvramBytes: content.nvram?.length, hostFingerprint };
    if (this.#equal.hasStarted(like))
      return { vms: await this.#virsh.list(['--all']), obstacles: [], leftOut };
    // A trial VM left from earlier would make this start fail, as if the host lacked something.
    if (readInMemory(join(libvirtPaths.running, `${trialVm.name}.pid`)) !== '') await this.#end();
    await this.#tidyUp();
    try {
      await this.#prepare(domain, content);
      const path = join(this.#folder, 'domain.xml');
      // The XML contains passwords.
      await writeFile(path, domain.xml, { mode: 0o600, flag: 'wx' });
      let { vms, message } = await this.#tryOnce(path, signal);
      if (message !== undefined && shares !== undefined) {
        if (isAboutLimits(message)) this.#shares = undefined;
        // A guest of an unusual kind may need more memory than a trial gets.
        if (isAboutLimits(message) || isWithoutReason(message))
          return await this.#start(content, cards, options, undefined);
      }
      if (message !== undefined && isWithoutReason(message))
        ({ vms, message } = await this.#tryOnce(path, signal));
      if (message === undefined) {
        this.#equal.note(like);
        return { vms, obstacles: [], leftOut };
      }
      if (isShortOfMemory(message)) throw new MinimeError({ kind: 'busy', message });
      return { vms, obstacles: [obstacleOf(message)], leftOut };
    } finally {
      await this.#tidyUp();
    }
  }

  async #tidyUp(): Promise<void> {
    // One log for each shared folder of the VM.
    const logs = (await readdir(libvirtPaths.logs).catch(() => []))
      .filter((name) => name.startsWith(`${trialVm.name}-`))
      .map((name) => join(libvirtPaths.logs, name));
    for (const path of [this.#folder, ...filesLeftBy(trialVm), ...logs])
      await rm(path, { recursive: true, force: true });
    await removeTpm(trialVm.uuid);
  }

  /** QEMU runs as its own user. libvirt gives it these files while it needs them. */
  async #prepare({ disks, hasNvram }: TrialDomain, { nvram }: VmContent): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o711 });
    const { uid, gid } = await qemuOwner();
    const place = async (path: string, bytes: Buffer | number): Promise<void> => {
      const file = await open(path, 'wx', 0o600);
      try {
        await (typeof bytes === 'number' ? file.truncate(bytes) : file.writeFile(bytes));
        await file.chown(uid, gid);
      } finally {
        await file.close();
      }
    };
    for (const disk of disks) await place(disk, diskBytes);
    if (hasNvram && nvram !== undefined) await place(join(this.#folder, 'nvram'), nvram);
  }

  /**
   * Starts and ends the trial VM, in one process: starting virsh takes longer than what it does, and it ends
   * the VM even if this program dies. `message`: why it did not start. Never kills virsh, because libvirt would
   * continue without it. To abort, we kill the VM, which makes its start fail: it has nothing to lose.
   */
  async #tryOnce(path: string, signal?: AbortSignal): Promise<Pick<Started, 'vms'> & { message?: string }> {
    const isCalledOff = (): boolean => signal?.aborted === true;
    if (isCalledOff()) throw calledOff();
    let [mayRun, isOver] = [true, false];
    const endNow = async (): Promise<void> => {
      // libvirt may be just about to start it.
      for (; !isOver; await systemClock.sleep(lookEveryMs)) {
        const found = (await this.#kernel.processes()).filter(({ uuid }) => uuid === trialVm.uuid);
        for (const { pid } of found) this.#kernel.kill(pid);
      }
    };
    // If that fails, we end it below.
    const onAbort = (): void => void endNow().catch(() => undefined);
    signal?.addEventListener('abort', onAbort, { once: true });
    try {
      // Without validation, like a failover: libvirt starts a VM even if it does not know all of its
      // elements.
      const commands = ['list --all --uuid --name', `create --paused ${path}`, `destroy ${trialVm.uuid}`];
      const { parts, failure } = await this.#virsh.tryTogether(commands, startMs);
      // After a failed start, virsh still runs `destroy`, and does not find the VM.
      const errors = (failure?.info.details ?? '').replace(/^error: failed to get domain .*/ms, '');
      const hasFailed = errors.includes('Failed to create domain');
      mayRun = failure !== undefined && !hasFailed;
      if (isCalledOff()) throw calledOff();
      return { vms: parseUuidList(parts[0] ?? ''), ...(hasFailed ? { message: reasonOf(errors) } : {}) };
    } finally {
      isOver = true;
      signal?.removeEventListener('abort', onAbort);
      if (mayRun) await this.#end();
    }
  }

  async #end(): Promise<void> {
    await destroyVm(trialVm.uuid, {
      runner: this.#runner,
      virsh: this.#virsh,
      kernel: this.#kernel,
      clock: systemClock,
    });
  }
}

const hasProcess = async (): Promise<boolean> =>
  (await qemuProcesses()).some(({ uuid }) => uuid === trialVm.uuid);

function nameTaken(xml: string, vms: ReadonlyMap<string, string>): TrialObstacle[] {
  const { uuid, name } = parseDomain(xml);
  if (![...vms].some(([other, its]) => its === name && other !== uuid)) return [];
  return [{ title: `another VM is called ${name} there`, remedy: 'Rename one of the two: virsh domrename.' }];
}

const calledOff = (): MinimeError =>
  new MinimeError({ kind: 'cancelled', message: 'The trial was ended for something more urgent.' });

/** Rejects as soon as the signal is aborted. What is left to do then only reads. */
async function unlessCalledOff<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  let end: () => void = () => undefined;
  const aborted = new Promise<never>((_resolve, reject) => {
    end = () => reject(calledOff());
    if (signal?.aborted === true) end();
    signal?.addEventListener('abort', end, { once: true });
  });
  try {
    return await Promise.race([aborted, work]);
  } finally {
    signal?.removeEventListener('abort', end);
  }
}
