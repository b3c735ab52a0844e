import { join } from 'node:path';
import type { BackupWorkName } from '../../contract/backups/backupWork.ts';
import type { Heard } from '../../contract/cluster/heartbeats.ts';
import { MinimeError } from '../../contract/errors.ts';
import type { BlockDevice } from '../../contract/host-api/blockDevice.ts';
import type { HostConfig } from '../../contract/host-api/manifest.ts';
import { noEngine } from '../adapters/linux/pacemaker/compose.ts';
import { callLocally } from '../api/peers/local.ts';
import type { Host } from '../host.ts';
import type { EngineEvent, EngineState } from '../ports/clusterEngine.ts';
import type { Mount, ThinPool } from '../ports/machine.ts';
import type { Mail, PostBody } from '../ports/messenger.ts';
import type { MountedDisk } from '../ports/quorumDisks.ts';
import { mountOf } from '../util/proc.ts';
import { FakeHypervisor } from './fakeHypervisor.ts';
import { noVmware } from './noVmware.ts';

/** A host whose environment is scripted by a test. Its quorum disk is a folder. */
export class FakeHost extends FakeHypervisor {
  now = 1_700_000_000_000;
  bootId = 'boot-1';
  engine: EngineState = noEngine;
  readonly fenced: string[] = [];
  /** What `fence` does; by default it succeeds. */
  fence: (target: string) => Promise<void> = () => Promise.resolve();
  readonly confirmed: string[] = [];
  happenings: EngineEvent[] = [];
  readonly mails: Mail[] = [];
  readonly posts: PostBody[] = [];
  readonly pings: string[] = [];
  /** Called before a message is sent. Does nothing by default. */
  onMail: (mail: Mail) => Promise<void> = () => Promise.resolve();
  onPost: (url: string) => Promise<void> = () => Promise.resolve();
  /** Documents that the cluster keeps, by name. */
  readonly documents = new Map<string, string>();
  mounts: Mount[] = [];
  heard: Heard[] = [{ host: 'n1', via: 'storage', place: '/shared', state: 'beating' }];
  /** Services of the engine that have failed to start. */
  failedUnits: string[] = [];
  /** True if this host sees a file that another one creates beside this path. */
  seesMark: (path: string) => boolean | undefined = () => undefined;
  space: (folder: string) => Promise<{ size: number; free: number }> = () =>
    Promise.resolve({ size: 1000, free: 500 });
  thinPools: () => Promise<ThinPool[]> = () => Promise.resolve([]);
  blockDevices: BlockDevice[] = [];
  /** Does the work in repositories. By default there is no repository. */
  backupWork: (name: BackupWorkName, params: unknown) => Promise<unknown> = () =>
    Promise.reject(new MinimeError({ kind: 'not-found', message: 'There is no backup repository.' }));
  published = new Map<string, string>();
  disks: MountedDisk[];
  config: HostConfig | undefined;
  onEngine: () => void = () => undefined;
  /** Moves of virtual IPs. */
  readonly moved: string[] = [];
  /** Addresses that another machine uses. */
  readonly answering = new Set<string>();
  /** The exclusive work in progress. */
  readonly held = new Set<string>();
  readonly host: Host;

  constructor(folder: string) {
    super();
    this.disks = [{ home: 'n1', folder: join(folder, 'disk'), source: '/dev/fake', readOnly: false }];
    this.config = {
      format: 1,
      clusterId: 'c1',
      clusterName: 'lab',
      nodeName: 'n1',
      quorumDisks: [],
      fencing: { method: 'sbd-disk', devices: [] },
    };
    this.host = this.#host(folder);
  }

  #host(folder: string): Host {
    return {
      version: '1.2.3',
      clock: {
        now: () => this.now,
        elapsed: () => performance.now(),
        // Takes no time, but an answer that needs no input or output comes before its time limit.
        sleep: () => new Promise((resolve) => setImmediate(resolve)),
      },
      machine: {
        identity: () =>
          Promise.resolve({
            hostname: 'n1',
            machineId: 'm',
            distribution: { id: 'debian', version: '12', prettyName: 'Debian 12' },
            kernel: '6.1',
            bootedAt: 1,
            bootId: this.bootId,
          }),
        starveWatchdog: () => Promise.reject(new Error('This host has no watchdog.')),
        cpu: () => Promise.resolve({ busy: 1, total: 2, cores: 4 }),
        memory: () => Promise.resolve({ total: 2 ** 30, free: 2 ** 29 }),
        mounts: () => Promise.resolve(this.mounts),
        plannedMountPoints: () => Promise.resolve([]),
        mountAt: (path) => Promise.resolve(mountOf(path, this.mounts)),
        withMark: (_path, work) => work(`.minime-${'0'.repeat(36)}`),
        hasMark: (path) => Promise.resolve(this.seesMark(path)),
        nfsAt: () => Promise.resolve(undefined),
        withLockedFile: () => Promise.resolve(undefined),
        isLocked: () => Promise.resolve(undefined),
        space: (path) => this.space(path),
        blockDevices: () => Promise.resolve(this.blockDevices),
        formatXfs: async (device, names) => {
          for (const disk of this.blockDevices)
            if ([disk.path, ...disk.aliases].includes(device)) disk.signature = { type: 'xfs', ...names };
        },
        thinPools: () => this.thinPools(),
        networkCards: () => Promise.resolve({ bridges: ['vmbr0'], cards: ['eth0'] }),
        addresses: () => Promise.resolve([{ card: 'eth0', address: '192.0.2.1', prefixLength: 24 }]),
        denials: () => Promise.resolve([]),
        hasTool: () => Promise.resolve(true),
        answersAt: (address) => Promise.resolve(this.answering.has(address)),
        foreignVms: () => Promise.resolve([]),
        lacksRules: () => Promise.resolve(undefined),
        clockSynchronised: () => Promise.resolve(true),
      },
      hypervisor: this.hypervisor,
      engine: {
        state: () => Promise.resolve(this.engine),
        fence: async (target) => {
          this.fenced.push(target);
          await this.fence(target);
        },
        fenceDevices: () =>
          Promise.resolve({ devices: [{ name: 'fence-sbd', answers: true }], watchdog: false }),
        wasFencedSince: () => Promise.resolve(false),
        lossOf: () => Promise.resolve({ state: 'member' }),
        confirmFenced: async (target) => void this.confirmed.push(target),
        retryStop: async (resource) => void this.moved.push(`${resource} stopped`),
        retryStart: async (resource) => void this.moved.push(`${resource} started`),
        retryStartup: async () => this.failedUnits.splice(0),
        documents: async (prefix) => new Map([...this.documents].filter(([name]) => name.startsWith(prefix))),
        createDocument: async (name, text) => {
          if (this.documents.has(name)) return false;
          this.documents.set(name, text);
          return true;
        },
        removeDocument: async (name, text) => {
          if (text === undefined || this.documents.get(name) === text) this.documents.delete(name);
        },
        removeDocuments: async (prefix) => {
          for (const name of this.documents.keys()) if (name.startsWith(prefix)) this.documents.delete(name);
        },
        addVirtualIp: async (spec) =>
          void this.engine.virtualIps.push({ ...spec, on: null, state: 'stopped' }),
        moveVirtualIp: async (name, host) => void this.moved.push(`${name} to ${host}`),
        removeVirtualIp: async (name) => void this.moved.push(`${name} away`),
        addBackupDisk: async (spec) =>
          void this.engine.backupDisks.push({ ...spec, on: null, state: 'stopped' }),
        removeBackupDisk: async (name) => void this.moved.push(`disk ${name} away`),
        publish: async (text) => void this.published.set('n1', text),
        published: () => Promise.resolve(this.published),
        happened: async (since) => this.happenings.filter(({ at }) => at > since),
        watch: (onChange) => {
          this.onEngine = () => onChange('state');
          return { stop: () => undefined };
        },
      },
      quorumDisks: {
        folderOf: () => this.disks[0]?.folder ?? '',
        mounted: () => Promise.resolve(this.disks),
        usage: () => Promise.resolve({ size: 1000, used: 10 }),
        mount: () => Promise.resolve(),
        unmount: () => Promise.resolve(),
        canUse: () => Promise.resolve(true),
        check: () => Promise.resolve(),
      },
      config: () => Promise.resolve(this.config),
      clusterKey: () => Promise.resolve(Buffer.alloc(32, 1)),
      // This host is the only one, and answers for all others.
      peers: {
        call: (_host, name, params, options) => callLocally(this.host, name, params, options),
        warmUp: () => Promise.resolve(),
      },
      heartbeats: { heard: () => Promise.resolve(this.heard) },
      messenger: {
        mail: async (mail) => {
          await this.onMail(mail);
          this.mails.push(mail);
        },
        post: async (url, body) => {
          await this.onPost(url);
          this.posts.push(body);
        },
        ping: async (url) => {
          await this.onPost(url);
          this.pings.push(url);
        },
      },
      backupWork: { do: (name, params) => this.backupWork(name, params) as never },
      vmware: noVmware,
      exclusively: (what, work, waitS) => this.#exclusively(what, work, waitS),
      agent: {
        startMoves: () => Promise.resolve(),
        cancelMoves: () => Promise.resolve(),
        startOwnVms: () => Promise.resolve(),
        startVmsOf: () => Promise.resolve(),
        lookAtBackups: () => Promise.resolve(),
        stopWithSite: () => Promise.resolve(),
        cancelBackupTask: () => Promise.resolve(),
      },
      paths: {
        state: join(folder, 'state'),
        run: join(folder, 'run'),
        history: join(folder, 'history'),
        manifest: join(folder, 'manifest.json'),
      },
      log: { info: () => undefined, warn: () => undefined, error: () => undefined },
    };
  }

  /** Does not wait for work in progress: the tests have nothing that would end it. */
  async #exclusively<T>(what: string, work: () => Promise<T>, waitS?: number): Promise<T> {
    if (waitS === 0 && this.held.has(what)) {
      throw new MinimeError({ kind: 'busy', message: `${what} is done by another process.` });
    }
    this.held.add(what);
    try {
      return await work();
    } finally {
      this.held.delete(what);
    }
  }
}
