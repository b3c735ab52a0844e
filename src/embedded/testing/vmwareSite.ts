import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type {
  BackupWorkName,
  BackupWorkParams,
  BackupWorkResult,
} from '../../contract/backups/backupWork.ts';
import type { KvmMove } from '../../contract/host-api/kvmMove.ts';
import type { VmwareSection } from '../../contract/host-api/vmwareSection.ts';
import { readVmwareSection } from '../../host/api/sections/vmware.ts';
import { setBackupSettings } from '../../host/backup/schedule/settings.ts';
import type { Host } from '../../host/host.ts';
import { setNotifications } from '../../host/notify/settings.ts';
import type { BackupWorkOptions } from '../../host/ports/backupWork.ts';
import { clusterDescriptionSchema, uuidOf } from '../description.ts';
import { EmbeddedCluster } from '../embeddedCluster.ts';
import type { EsxiDescription } from '../esxi/description.ts';
import { labTiming } from '../timing.ts';
import { addEsxi } from './esxi.ts';
import { MemoryFiles } from './memoryFiles.ts';
import { VirtualClock } from './virtualClock.ts';

export const repository = '/shared/backup';
export const vmFolder = '/shared/vms';

const usesDisk = (): boolean =>
  process.getActiveResourcesInfo().some((kind) => /^(FSReq|CloseReq|FileHandle)/.test(kind));

/**
 * Linux hosts n1 to n3 that look after ESXi hosts, with the repository Main. Time is virtual. The repository is a real
 * folder, so the clock also stands still while that is read or written.
 */
export class VmwareSite {
  readonly clock = new VirtualClock();
  readonly cluster: EmbeddedCluster;
  /** The subjects of all e-mails. */
  readonly mails: string[] = [];
  readonly #storage: string;

  private constructor(storage: string) {
    this.#storage = storage;
    this.cluster = new EmbeddedCluster({
      description: clusterDescriptionSchema.parse({
        hosts: [{ name: 'n1' }, { name: 'n2' }, { name: 'n3' }],
        vms: [],
      }),
      clock: this.clock,
      timing: labTiming,
      files: new MemoryFiles(() => this.clock.now()),
      folder: '/embedded',
      storage,
      version: '0',
      onEvent: ({ text }) =>
        void (text.startsWith('e-mail to') && this.mails.push(text.replace(/^.*?: /, ''))),
      onLog: () => undefined,
    });
  }

  static async run(esxi: EsxiDescription, test: (site: VmwareSite) => Promise<void>): Promise<void> {
    const site = new VmwareSite(await mkdtemp(join(tmpdir(), 'minime-vmware-')));
    try {
      await site.#start(esxi);
      await test(site);
    } finally {
      site.cluster.close();
      await rm(site.#storage, { recursive: true, force: true });
    }
  }

  get esxi(): EmbeddedCluster['esxi'] {
    return this.cluster.esxi;
  }

  host(name = 'n1'): Host {
    const { boot } = this.cluster.host(name);
    if (boot === undefined) throw new Error(`${name} is off`);
    return this.cluster.program(boot).host;
  }

  async wait(seconds: number, stop: () => boolean = () => false): Promise<void> {
    const end = this.clock.elapsed() + seconds * 1000;
    do {
      while (usesDisk()) await new Promise(setImmediate);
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

  async #start(esxi: EsxiDescription): Promise<void> {
    const { cluster } = this;
    await cluster.prepare();
    await mkdir(cluster.at(vmFolder), { recursive: true });
    for (const name of cluster.hosts.keys()) cluster.powerOn(name);
    addEsxi(cluster, esxi);
    await this.until(({ keeper }) => keeper?.hosts.every(({ state }) => state !== undefined) === true).catch(
      () => undefined,
    );
    await this.work('look', { folder: repository, make: true, onSystemDisk: true });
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
