import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import type { z } from 'zod';
import type { BackupRequest } from '../../contract/backups/backupRequest.ts';
import type { BackupTask } from '../../contract/backups/backupStatus.ts';
import type {
  BackupWorkName,
  BackupWorkParams,
  BackupWorkResult,
} from '../../contract/backups/backupWork.ts';
import { toErrorInfo } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import type { HostCallName, HostCallParams, HostCallResult } from '../../contract/host-api/hostProtocol.ts';
import type { KvmMove } from '../../contract/host-api/kvmMove.ts';
import type { VmwareSection } from '../../contract/host-api/vmwareSection.ts';
import { vmUuidSchema } from '../../contract/vm/vm.ts';
import { type Judged, readHealth } from '../../host/agent/health/readHealth.ts';
import { statusReader } from '../../host/api/healthStatus.ts';
import { sectionReaders } from '../../host/api/sectionReaders.ts';
import { readVmwareSection } from '../../host/api/sections/vmware.ts';
import { problemsOf } from '../../host/api/status.ts';
import { setBackupSettings } from '../../host/backup/schedule/settings.ts';
import { makeRepository } from '../../host/backup/targets/repository/folder/place.ts';
import { setNotifications } from '../../host/cluster/notify/settings.ts';
import type { Host } from '../../host/host.ts';
import type { BackupWorkOptions } from '../../host/ports/backupWork.ts';
import { plainImages } from '../backup/plainImages.ts';
import type { EmbeddedClusterOptions, WorldEvent } from '../clusterOptions.ts';
import { clusterDescriptionSchema, uuidOf } from '../description.ts';
import { EmbeddedCluster } from '../embeddedCluster.ts';
import type { EsxiDescription } from '../esxi/description.ts';
import { MemoryFiles, routeToMemory } from '../files/memoryFiles.ts';
import { labTiming, type Timing } from '../timing.ts';
import { consoleCall, onHost } from './consoleCall.ts';
import { type Copy, copiesOf, hostsRunning, pointsOf, writeData } from './copies.ts';
import { addDataDisks } from './dataDisks.ts';
import { addEsxi } from './esxi.ts';
import { Membership } from './membership.ts';
import { VirtualClock } from './virtualClock.ts';

export const repository = '/shared/backup';
export const vmFolder = '/shared/vms';

const usesDisk = (): boolean =>
  process
    .getActiveResourcesInfo()
    .some((kind) => kind !== 'Immediate' && /^(FSReq|CloseReq|FileHandle)/.test(kind));

/** Spins only at first: a flush takes milliseconds, and other tests need the processor. */
async function diskAtRest(): Promise<void> {
  for (let looks = 0; usesDisk(); looks++) await (looks < 20 ? setImmediate() : setTimeout(1));
}

/** The ESXi hosts are e1 and e2 by default; with `hosts: []` there are none. */
export interface SiteDescription
  extends EsxiDescription,
    Partial<Pick<EmbeddedClusterOptions, 'onEvent' | 'onLog' | 'diskBytes'>> {
  linux?: {
    /** Decides the ID and the key of the cluster. */
    name?: string;
    /** Default: n1 to n3. */
    hosts?: string[];
    /** The GiB of each host that does not have the usual 16. */
    memory?: Record<string, number>;
    /** Further machines, without Minime. */
    spare?: string[];
    /** Only the first has Minime, as a single host. */
    single?: boolean;
    sharesNothing?: boolean;
    witness?: boolean;
    vms?: z.input<typeof clusterDescriptionSchema>['vms'];
  };
  timing?: Partial<Timing>;
}

/** A guest began to run, on either platform. `at`: by `clock.elapsed`. */
interface Start extends Pick<Copy, 'platform' | 'disk' | 'data'> {
  uuid: string;
  name: string;
  host: string;
  at: number;
  alsoRunsOn: string[];
}

/** Each backup and restore reads all of a KVM disk. */
const smallDiskBytes = 256 * 1024;

const ids = new Map<string, string>();

/** `vm`: a UUID, or the name of a described VM. */
const idOf = (vm: string): string => {
  const id = ids.get(vm) ?? vmUuidSchema.safeParse(vm).data ?? uuidOf(vm);
  ids.set(vm, id);
  return id;
};

/**
 * Linux hosts with their VMs and the ESXi hosts that they look after, with the repository Main. Time is virtual. The
 * repository and the disks of KVM are real files, so the clock also stands still while those are read or written.
 */
export class VmwareSite {
  readonly clock = new VirtualClock();
  readonly cluster: EmbeddedCluster;
  readonly membership: Membership;
  /** The subjects of all e-mails. */
  readonly mails: string[] = [];
  /** The same with their bodies. `at`: by `clock.elapsed`. */
  readonly letters: { at: number; subject: string; text: string }[] = [];
  readonly events: WorldEvent[] = [];
  readonly starts: Start[] = [];
  readonly #storage: string;
  #written = 0;

  private constructor(storage: string, description: SiteDescription) {
    const { hosts = ['n1', 'n2', 'n3'], spare = [], single, vms = [] } = description.linux ?? {};
    this.#storage = storage;
    this.cluster = new EmbeddedCluster({
      description: clusterDescriptionSchema.parse({
        hosts: [...hosts, ...spare].map((name) => ({ name, memory: description.linux?.memory?.[name] })),
        name: description.linux?.name,
        sharesNothing: description.linux?.sharesNothing,
        witness: description.linux?.witness,
        spare,
        single,
        vms,
      }),
      clock: this.clock,
      timing: { ...labTiming, ...description.timing },
      files: new MemoryFiles(() => this.clock.now()),
      folder: '/embedded',
      storage,
      diskBytes: description.diskBytes ?? (description.linux && smallDiskBytes),
      version: '0',
      onEvent: (event) => {
        this.events.push(event);
        if (event.text.endsWith(' runs')) this.#noteStart(event.host, event.text.slice(0, -' runs'.length));
        description.onEvent?.(event);
      },
      onMail: (mail) => {
        this.mails.push(mail.subject);
        this.letters.push({ at: this.clock.elapsed(), subject: mail.subject, text: mail.text });
      },
      onLog: (entry) => description.onLog?.(entry),
    });
    this.membership = new Membership(this.cluster);
  }

  static async run(description: SiteDescription, test: (site: VmwareSite) => Promise<void>): Promise<void> {
    const site = new VmwareSite(await mkdtemp(join(tmpdir(), 'minime-vmware-')), description);
    const queue = await site.#keepQueueInMemory();
    const localDisks = addDataDisks(site.cluster);
    try {
      await site.#start(description);
      await test(site);
    } finally {
      site.cluster.close();
      await diskAtRest();
      queue.stop();
      localDisks.stop();
      await rm(site.#storage, { recursive: true, force: true });
    }
  }

  get esxi(): EmbeddedCluster['esxi'] {
    return this.cluster.esxi;
  }

  get members(): string[] {
    return this.membership.hosts;
  }

  host(name = 'n1'): Host {
    const { boot } = this.cluster.host(name);
    if (boot === undefined) throw new Error(`${name} is off`);
    return this.cluster.program(boot).host;
  }

  async wait(seconds: number, stop: () => boolean = () => false): Promise<void> {
    const end = this.clock.elapsed() + seconds * 1000;
    do {
      await diskAtRest();
      await this.clock.runUntil(end, () => stop() || usesDisk());
    } while (!stop() && (this.clock.elapsed() < end || usesDisk()));
  }

  /** Lets time pass until the promise is settled. */
  async outcome<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await this.wait(900, () => isSettled);
    if (!isSettled) throw new Error('nothing came of it');
    return await promise;
  }

  /** A call of the console. It settles only while time passes. */
  call<K extends HostCallName>(host: string, name: K, params: HostCallParams<K>): Promise<HostCallResult<K>> {
    return consoleCall(this.cluster, host, name, params);
  }

  order<K extends HostCallName>(
    host: string,
    name: K,
    params: HostCallParams<K>,
  ): Promise<HostCallResult<K>> {
    return this.outcome(this.call(host, name, params));
  }

  /** Resolves with the ID of the task. */
  async ask(host: string, request: BackupRequest): Promise<string> {
    return (await this.order(host, 'backup.ask', { request, by: 'admin' })).id;
  }

  /** Waits for the end of a task. */
  async task(host: string, id: string): Promise<BackupTask> {
    for (let seconds = 0; seconds < 1200; seconds++) {
      const { tasks } = await this.outcome(onHost(this.cluster, host, (on) => sectionReaders(on).backups()));
      const task = tasks.find((each) => each.id === id);
      if (task?.endedAt !== undefined) return task;
      await this.wait(1);
    }
    throw new Error(`the task ${id} of ${host} does not end`);
  }

  /** What the members that are up show to a console. */
  async problems(): Promise<Finding[]> {
    const of = (name: string): Promise<Finding[]> =>
      this.call(name, 'status', {}).then(problemsOf, (error: unknown) =>
        toErrorInfo(error).kind === 'unreachable' ? [] : Promise.reject(error),
      );
    return (await this.outcome(Promise.all(this.members.map(of)))).flat();
  }

  /** What `vmcl check` judges on this host. */
  health(name = 'n1'): Promise<Judged> {
    return this.outcome(onHost(this.cluster, name, (on) => readHealth(on, { read: statusReader(on) })));
  }

  /** Each copy of the VM that executes now writes a new number to its disk. Returns those numbers. */
  write(vm: string): number[] {
    const before = this.#written;
    writeData(this.cluster, idOf(vm), () => ++this.#written);
    return Array.from({ length: this.#written - before }, (_, index) => before + index + 1);
  }

  copies(vm: string): Copy[] {
    return copiesOf(this.cluster, idOf(vm));
  }

  runsOn(vm: string): string[] {
    return hostsRunning(this.cluster, idOf(vm));
  }

  points(vm: string): ReturnType<typeof pointsOf> {
    return pointsOf(this.cluster, repository, idOf(vm));
  }

  work<K extends BackupWorkName>(
    name: K,
    params: BackupWorkParams<K>,
    options?: BackupWorkOptions,
  ): Promise<BackupWorkResult<K>> {
    return this.outcome(this.host().backupWork.do(name, params, options));
  }

  backUp(vm: string, options?: BackupWorkOptions): Promise<BackupWorkResult<'back-up'>> {
    return this.work('back-up', { folder: repository, vm: uuidOf(vm), limit: 0 }, options);
  }

  section(host = 'n1'): Promise<VmwareSection> {
    return this.outcome(readVmwareSection(this.host(host)));
  }

  async until(test: (section: VmwareSection) => boolean, host = 'n1'): Promise<VmwareSection> {
    for (let seconds = 0; ; seconds++) {
      const section = await this.section(host);
      if (test(section)) return section;
      if (seconds > 1200)
        throw new Error(`it does not come about: ${JSON.stringify([section.moves, section.problems])}`);
      await this.wait(1);
    }
  }

  async phase(vm: string, phase: KvmMove['phase'] | undefined, host = 'n1'): Promise<KvmMove | undefined> {
    const find = ({ moves }: VmwareSection): KvmMove | undefined => moves.find(({ name }) => name === vm);
    return find(await this.until((section) => find(section)?.phase === phase, host));
  }

  /** Our snapshots and folders on the ESXi hosts. */
  leftovers(): string[] {
    const snapshots = [...this.esxi.hosts.keys()].flatMap((name) =>
      this.esxi.state(name).vms.flatMap((vm) => vm.snapshots.map((each) => each.name)),
    );
    const paths = [...this.esxi.datastores.values()].flatMap(({ files, folders }) => [
      ...files.keys(),
      ...folders,
    ]);
    return [...snapshots, ...paths].filter((name) => name.includes('minime-'));
  }

  #noteStart(host: string, name: string): void {
    const defined = [
      ...(this.cluster.hosts.get(host)?.domains.values() ?? []),
      ...[...(this.esxi.hosts.get(host)?.vms.values() ?? [])].flatMap(({ config }) => config ?? []),
    ];
    const uuid = defined.findLast((vm) => vm.name === name)?.uuid;
    if (uuid === undefined) return;
    const copies = copiesOf(this.cluster, uuid);
    const copy = copies.findLast(({ runsOn }) => runsOn.includes(host));
    if (copy === undefined) return;
    const alsoRunsOn = copies.flatMap((each) => each.runsOn.filter((on) => each !== copy || on !== host));
    const { platform, disk, data } = copy;
    this.starts.push({ uuid, name, platform, host, disk, data, at: this.clock.elapsed(), alsoRunsOn });
  }

  /** The place of a dead host in the repository's queue expires by the time of its file, so that must be virtual. */
  async #keepQueueInMemory(): Promise<{ stop(): void }> {
    const files = new MemoryFiles(() => this.clock.now());
    await files.mkdir(this.cluster.at(repository), { recursive: true });
    return routeToMemory(this.cluster.at(`${repository}/.queue`), files);
  }

  async #start(description: SiteDescription): Promise<void> {
    const { cluster } = this;
    await cluster.prepare();
    await mkdir(cluster.at(vmFolder), { recursive: true });
    for (const name of cluster.hosts.keys()) cluster.powerOn(name);
    if (description.hosts?.length === 0) await this.wait(15);
    else {
      addEsxi(cluster, description);
      if (description.linux?.single === true) {
        for (const [name, text] of cluster.engine.documents.all())
          await this.host().engine.createDocument(name, text);
        cluster.engine.forget();
      }
      await this.until(
        ({ keeper }) => keeper?.hosts.every(({ state }) => state !== undefined) === true,
      ).catch(() => undefined);
    }
    for (const { name, host, running } of cluster.options.description.vms)
      if (running) await this.outcome(this.host(host).hypervisor.start(uuidOf(name)));
    await makeRepository(
      plainImages((path) => cluster.at(path)),
      cluster.at(repository),
      true,
    );
    const edit = { revision: 0, by: 'admin' };
    await this.outcome(
      setBackupSettings(
        this.host(),
        { repositories: [{ name: 'Main', folder: repository }], jobs: [] },
        edit,
      ),
    );
    await this.outcome(
      setNotifications(this.host(), { email: { to: ['admin@example.org'] }, webhook: null }, edit),
    );
    await this.wait(30);
  }
}
