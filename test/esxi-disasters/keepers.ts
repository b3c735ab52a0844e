import { basename } from 'node:path';
import type { Policy } from '../../src/contract/cluster/policy.ts';
import type { Finding } from '../../src/contract/finding.ts';
import type { ProbeReport } from '../../src/contract/vmware/probe.ts';
import type { EsxiWorld } from '../../src/embedded/esxi/esxiWorld.ts';
import { MemoryFiles } from '../../src/embedded/files/memoryFiles.ts';
import { hostConfig } from '../../src/embedded/hostConfig.ts';
import { passedProbe } from '../../src/embedded/testing/esxi.ts';
import { sleepOn } from '../../src/embedded/time/worldClock.ts';
import { Life, never } from '../../src/embedded/world/life.ts';
import { setNotifications } from '../../src/host/cluster/notify/settings.ts';
import { setPolicy } from '../../src/host/cluster/policy/policy.ts';
import { type DiskKey, writeSigned } from '../../src/host/cluster/quorum-disk/signedFile.ts';
import { setFlag } from '../../src/host/cluster/run-files/flags.ts';
import type { StatusFile } from '../../src/host/cluster/run-files/statusFile.ts';
import type { VmwareStatus } from '../../src/host/cluster/run-files/vmwareStatus.ts';
import { withHost } from '../../src/host/cluster/vmware-access/reach.ts';
import { vmwareSettings } from '../../src/host/cluster/vmware-access/settings.ts';
import type { Host } from '../../src/host/host.ts';
import { routeFiles } from '../../src/host/util/files.ts';
import { protect } from '../../src/host/vmware/failover/admin.ts';
import { emptyState, storedStateSchema, toStored } from '../../src/host/vmware/failover/state.ts';
import { keepVmware } from '../../src/host/vmware/keepVmware.ts';
import { keeperDisk } from '../../src/host/vmware/keptFiles.ts';
import { oneAtATime } from '../../src/util/queue.ts';

const root = '/keepers';
export const journalFile = `${root}/disk/vmware/_failover.json`;
const key = Buffer.alloc(32, 7);

/** What the probe of that host would find. */
function probeOf(esxi: EsxiWorld, name: string): ProbeReport | undefined {
  const report = passedProbe(esxi, name);
  const result = esxi.switches.marksCleanShutdown && esxi.switches.marksPowerOff ? 'passed' : 'failed';
  const others = report?.steps.filter(({ step }) => step !== 'mark') ?? [];
  return report && { ...report, steps: [...others, { step: 'mark', result, milliseconds: 0 }] };
}

/**
 * Two Linux hosts with only what the real keeper needs: documents, files, mail and calls to each other. A whole embedded
 * cluster takes a hundred times as long.
 */
export class Keepers {
  readonly mails: { at: number; text: string }[] = [];
  /** What consoles show. */
  problems: readonly Finding[] = [];
  /** What the keeper has thrown, and changes of phase that it calls defects. */
  readonly crashes: string[] = [];
  /** Where the keeper runs, or last ran. */
  name = 'n1';
  isConnected = true;
  isQuorate = true;
  /** UUIDs of the VMs that each Linux host says it runs. */
  readonly runningOnKvm: string[] = [];
  /** What a keeper reads as the UUID of its machine when it starts. */
  dmiUuid: string | undefined;
  /** For the commands of an admin. */
  readonly admin: Host;
  readonly #esxi: EsxiWorld;
  readonly #names: string[];
  readonly #files: MemoryFiles;
  readonly #log: (text: string) => void;
  readonly #route: { stop(): void };
  readonly #documents = new Map<string, string>();
  readonly #watchers = new Set<(what: string) => void>();
  readonly #site = new Life();
  #life: Life | undefined;

  constructor(esxi: EsxiWorld, log: (text: string) => void, names = ['n1', 'n2']) {
    this.#esxi = esxi;
    this.#names = names;
    this.#log = log;
    this.#files = new MemoryFiles(() => esxi.clock.now());
    const watchFolder = () => ({ stop: () => undefined });
    this.#route = routeFiles(root, Object.assign(this.#files, { watchFolder }));
    this.admin = this.#host('n1', this.#site);
  }

  get isAlive(): boolean {
    return this.#life?.over === false;
  }

  /** Protects all ESXi hosts. Time must pass meanwhile if some have boards. */
  async setUp(policy: Policy, withBoards: readonly string[]): Promise<void> {
    const [esxi, { admin }] = [this.#esxi, this];
    const hosts = [...esxi.hosts.keys()];
    for (const folder of ['disk', ...this.#names.flatMap((name) => [`${name}/run`, `${name}/state`])])
      await this.#files.mkdir(`${root}/${folder}`, { recursive: true });
    // As each agent does once it has fetched the record of copies.
    for (const name of this.#names) await setFlag(this.#host(name, this.#site), 'copies-current');
    await vmwareSettings.change(admin.engine, () => ({
      home: 'n1',
      hosts: hosts.map((name) => ({ ...esxi.addressOf(name), probe: probeOf(esxi, name) })),
      networks: {},
    }));
    await setPolicy(admin, policy, 'admin');
    const email = { to: ['admin@example.org'] };
    await setNotifications(admin, { email, webhook: null }, { revision: 0, by: 'admin' });
    const boards = Object.fromEntries(withBoards.map((name) => [name, esxi.boardOf(name)]));
    await protect(admin, { hosts, boards });
    // On a real site a keeper runs before any host is protected, so the first one here has not lost its state.
    const disk = (await keeperDisk(admin, 'n1')) as DiskKey;
    await this.#files.mkdir(disk.folder, { recursive: true });
    await writeSigned(disk, basename(journalFile), 'vmware', storedStateSchema, toStored(emptyState()));
  }

  /** Does nothing while a keeper runs. */
  start(name = this.name): void {
    if (this.isAlive) return;
    [this.name, this.#life] = [name, new Life(this.#site)];
    const host = this.#host(name, this.#life);
    const show = async ({ problems }: VmwareStatus): Promise<void> => void (this.problems = problems);
    keepVmware(host, 'n1', {
      status: { show } as StatusFile<VmwareStatus>,
      signal: new AbortController().signal,
    }).catch((error: unknown) => this.crashes.push((error as Error).stack ?? ''));
  }

  kill(): void {
    this.#life?.end();
  }

  close(): void {
    this.#site.end();
    this.#route.stop();
  }

  #host(name: string, life: Life): Host {
    const { clock } = this.#esxi;
    const config = hostConfig('light', this.#names, name);
    const isConnected = (): boolean => this.isConnected || name !== this.name;
    const now = <T>(work: () => T): Promise<T> => (life.over ? never() : Promise.resolve(work()));
    const log = ({ error }: { error?: Error }, text: string): void =>
      this.#log(`${name}: ${text} ${error?.message ?? ''}`);
    const logError: typeof log = (fields, text) => {
      log(fields, text);
      if (fields.error?.message.startsWith('A VM cannot go from')) this.crashes.push(text);
    };
    const locks = new Map<string, ReturnType<typeof oneAtATime>>();
    const parts = {
      clock: {
        now: () => clock.now(),
        elapsed: () => clock.elapsed(),
        sleep: (ms: number, signal?: AbortSignal) => life.receive(sleepOn(clock, ms, signal)),
      },
      machine: { identity: async () => ({ hostname: name, dmiUuid: this.dmiUuid }) },
      engine: this.#engine(life, now),
      quorumDisks: { mounted: async () => [{ home: 'n1', folder: `${root}/disk` }] },
      peers: {
        call: async (other: string, call: string, params: { name: string }) => {
          if (other !== name && !isConnected()) throw new Error(`${other} does not answer`);
          if (call !== 'vmware.life')
            return { defined: this.runningOnKvm, running: this.runningOnKvm.map((uuid) => ({ uuid })) };
          return await withHost(this.#host(other, life), params.name, ({ vmware }) => vmware.signsOfLife());
        },
      },
      messenger: {
        // A mail is lost if its sender dies first.
        mail: async ({ text }: { text: string }) => {
          await life.receive(sleepOn(clock, 300));
          this.mails.push({ at: clock.elapsed(), text });
          this.#log(`mail: ${text.replaceAll('\n', ' ')}`);
        },
      },
      vmware: this.#esxi.portFor({ host: name, life, isConnected }),
      config: () => now(() => config),
      clusterKey: () => now(() => key),
      agent: { lookAtBackups: async () => undefined },
      exclusively: <T>(what: string, work: () => Promise<T>) => {
        const inTurn = locks.get(what) ?? oneAtATime();
        locks.set(what, inTurn);
        return inTurn(work);
      },
      paths: {
        state: `${root}/${name}/state`,
        run: `${root}/${name}/run`,
        history: `${root}/${name}/history`,
      },
      log: { info: log, warn: log, error: logError },
    };
    return parts as unknown as Host;
  }

  #engine(life: Life, now: <T>(work: () => T) => Promise<T>): object {
    const documents = this.#documents;
    const members = this.#names.map((name) => ({ name, online: true }));
    return {
      state: () => now(() => ({ quorate: this.isQuorate, members })),
      documents: (prefix: string) =>
        now(() => new Map([...documents].filter(([name]) => name.startsWith(prefix)))),
      createDocument: (name: string, text: string) =>
        now(() => {
          if (documents.has(name)) return false;
          documents.set(name, text);
          for (const watcher of this.#watchers) watcher('state');
          return true;
        }),
      removeDocument: (name: string) => now(() => void documents.delete(name)),
      watch: (watcher: (what: string) => void) => {
        const stop = (): void => void this.#watchers.delete(watcher);
        this.#watchers.add(watcher);
        life.onEnd(stop);
        return { stop };
      },
    };
  }
}
