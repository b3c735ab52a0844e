import { dirname } from 'node:path';
import { toErrorInfo } from '../../../contract/errors.ts';
import type { HostStatus, SectionName, Sections } from '../../../contract/host-api/hostState.ts';
import { pause } from '../../../util/time.ts';
import { settleMs } from '../../cluster/history/digest.ts';
import { outboxFile } from '../../cluster/notify/outbox.ts';
import { folderLocksFile } from '../../cluster/run-files/folderLocks.ts';
import { guestWatchFile } from '../../cluster/run-files/guestWatch.ts';
import { selfTestFile } from '../../cluster/run-files/selfTest.ts';
import { isStartingVms } from '../../cluster/run-files/starting.ts';
import { standbyStatusName, vmwareStatusName } from '../../cluster/run-files/vmwareStatus.ts';
import type { Host } from '../../host.ts';
import type { Watch } from '../../ports/watch.ts';
import { collectEvents } from '../../protection/sync/collectEvents.ts';
import { replicaTroublesName } from '../../replicas/status.ts';
import { revisionPath } from '../../store/register/entryFiles.ts';
import { mkdir, watchFolder } from '../../util/files.ts';
import type { SectionReaders } from '../sectionReaders.ts';
import { readStatus } from '../status.ts';
import { Refresher } from './refresher.ts';

export interface SectionChange {
  section: SectionName;
  at: number;
  data: Sections[SectionName];
}

/** Minimum time between two reads of a section. The first read after a quiet period is immediate. */
const minimumIntervalMs: Record<SectionName, number> = {
  system: 200,
  load: 1000,
  vms: 100,
  cluster: 250,
  quorumDisks: 250,
  policy: 250,
  failover: 250,
  history: 250,
  backups: 250,
  trials: 1000,
  replicas: 250,
  vmware: 250,
};

/** Polling intervals, for changes that cause no event. */
const loadEveryMs = 5000;
/** For disks that stop answering. Most other changes of them cause an event. */
const quorumDisksEveryMs = 15_000;
/** For heartbeats on storage and cables. What else the section has is cached. */
const clusterEveryMs = 5000;
/** Also for a system disk that fills up. */
const systemEveryMs = 5 * 60_000;
/** For the expiry of acknowledgements by admins, and for the free space of the VMs' storage. */
const slowEveryMs = 2 * 60_000;
/**
 * Retry interval for a hypervisor that is reported to be up but did not answer, for example because it has
 * just started on a busy host.
 */
const retryMs = 2000;
/** Events from the cluster engine are recorded only at this age, and each look starts several tools. */
const collectAfterMs = settleMs + 1000;

/**
 * The sections that may have changed with this file of the folder in which the processes of this host record
 * what they do. A regular sync changes three of these files each time, and some sections take long to read. Pure.
 */
export function sectionsOfRunFile(file: string | undefined): readonly SectionName[] {
  if (file === folderLocksFile) return ['system', 'vms', 'cluster'];
  if (file === vmwareStatusName || file === standbyStatusName) return ['vmware'];
  if (file === selfTestFile || file === outboxFile) return ['system'];
  if (file === guestWatchFile) return ['vms'];
  if (file === 'syncing') return ['quorumDisks'];
  // A sync also drops VMs that are home again from the list of moved ones.
  if (file === 'sync.json') return ['quorumDisks', 'failover'];
  if (file === replicaTroublesName) return ['vms', 'replicas'];
  if (file !== undefined && /\.(new|lock|xml)$|^cpu\.json$/.test(file)) return [];
  const usual = ['failover', 'history', 'quorumDisks', 'backups', 'trials'] as const;
  return file === undefined ? [...usual, 'vmware'] : usual;
}

/** Follows a host: reads a section when it may have changed, and reports it if it has. */
export class HostMonitor {
  readonly #host: Host;
  readonly #readers: SectionReaders;
  readonly #onChange: (change: SectionChange) => void;
  readonly #told = new Map<SectionName, { data: unknown; text: string }>();
  #errors: HostStatus['errors'] = [];
  readonly #refreshers: Record<SectionName, Refresher>;
  readonly #collector: Refresher;
  readonly #ended = new AbortController();
  #watches: Watch[] = [];
  /** True if the hypervisor was stopped. A query could start it, so we wait until it is back. */
  #lost = false;
  #reachable = true;

  constructor(host: Host, readers: SectionReaders, onChange: (change: SectionChange) => void) {
    this.#host = host;
    this.#readers = readers;
    this.#onChange = onChange;
    this.#collector = new Refresher(() => this.#collect(), 0);
    const refresher = (section: SectionName): Refresher =>
      new Refresher(
        () => this.#refresh(section),
        minimumIntervalMs[section],
        // Each start of a VM changes several sections several times.
        () => isStartingVms(this.#host),
      );
    this.#refreshers = {
      system: refresher('system'),
      load: refresher('load'),
      vms: refresher('vms'),
      cluster: refresher('cluster'),
      quorumDisks: refresher('quorumDisks'),
      policy: refresher('policy'),
      failover: refresher('failover'),
      history: refresher('history'),
      backups: refresher('backups'),
      trials: refresher('trials'),
      replicas: refresher('replicas'),
      vmware: refresher('vmware'),
    };
  }

  /** Resolves when all readable sections have been read. Changes are reported from the start. */
  async start(): Promise<void> {
    const every = (ms: number, section: SectionName): Watch => {
      const timer = setInterval(() => this.#refreshers[section].request(), ms);
      return { stop: () => clearInterval(timer) };
    };
    const { run, history } = this.#host.paths;
    // Start watching first, so that a change during the initial read causes another read.
    this.#watches = [
      await this.#watchFolder(run, sectionsOfRunFile),
      await this.#watchFolder(history, () => ['history', 'failover']),
      await this.#watchFolder(dirname(revisionPath(this.#host)), () => ['vms', 'vmware']),
      this.#host.hypervisor.watch((event) => {
        if (event.kind !== 'changed') this.#lost = event.kind === 'lost';
        this.#request('vms');
        if (event.kind !== 'changed') this.#request('system', 'load');
      }),
      this.#host.engine.watch((what) => {
        this.#request('cluster');
        if (what === 'state') this.#request('policy', 'failover', 'backups', 'vmware');
        if (what !== 'figures') this.#collector.request();
      }),
      every(loadEveryMs, 'load'),
      every(loadEveryMs, 'replicas'),
      every(quorumDisksEveryMs, 'quorumDisks'),
      every(clusterEveryMs, 'cluster'),
      every(systemEveryMs, 'system'),
      every(slowEveryMs, 'vms'),
      every(slowEveryMs, 'policy'),
      every(slowEveryMs, 'vmware'),
    ];
    const status = await readStatus(this.#host, this.#readers);
    this.#errors = status.errors;
    for (const [section, data] of Object.entries(status.sections)) {
      // A change that was reported in the meantime is newer.
      if (!this.#told.has(section as SectionName))
        this.#told.set(section as SectionName, { data, text: JSON.stringify(data) });
    }
  }

  /** The last reported state of each section, or why it could not be read yet. */
  status(): HostStatus {
    const sections = Object.fromEntries([...this.#told].map(([section, { data }]) => [section, data]));
    const errors = this.#errors.filter(({ subject }) => !this.#told.has(subject as SectionName));
    return { at: this.#host.clock.now(), sections, errors };
  }

  async stop(): Promise<void> {
    this.#ended.abort();
    for (const each of this.#watches) each.stop();
    const refreshers = [this.#collector, ...Object.values(this.#refreshers)];
    await Promise.all(refreshers.map((refresher) => refresher.stop()));
  }

  refresh(section: SectionName): void {
    this.#request(section);
  }

  #request(...sections: SectionName[]): void {
    for (const section of sections) this.#refreshers[section].request();
  }

  async #refresh(section: SectionName): Promise<void> {
    try {
      const data = await this.#readers[section]();
      if (section === 'system') this.#afterSystem(data as Sections['system']);
      const text = JSON.stringify(data);
      if (this.#told.get(section)?.text === text) return;
      this.#told.set(section, { data, text });
      this.#onChange({ section, at: this.#host.clock.now(), data });
      if (section === 'vms') this.#request('quorumDisks');
      // Quorum disks come and go with the cluster.
      if (section === 'cluster') this.#request('quorumDisks', 'failover');
    } catch (error) {
      // The console keeps the old data and shows its age. The underlying problem is reported in its own
      // section.
      const level = toErrorInfo(error).kind === 'unreachable' ? 'warn' : 'error';
      this.#host.log[level]({ error, section }, 'cannot read a section of the status');
    }
  }

  #afterSystem({ hypervisor }: Sections['system']): void {
    const wasReachable = this.#reachable;
    this.#reachable = hypervisor.reachable;
    if (hypervisor.reachable && !wasReachable) this.#request('vms', 'load');
    if (hypervisor.reachable || this.#lost) return;
    this.#host.clock.sleep(retryMs, this.#ended.signal).then(
      () => this.#request('system'),
      () => undefined,
    );
  }

  async #collect(): Promise<void> {
    const { signal } = this.#ended;
    await pause(this.#host.clock, collectAfterMs, { signal });
    if (!signal.aborted) await collectEvents(this.#host);
  }

  /**
   * Never use this for folders on quorum disks: a call to a dead disk would not return. Whatever this host
   * does there, it also notes in its local folders; polling finds the rest.
   */
  async #watchFolder(
    folder: string,
    sectionsOf: (file: string | undefined) => readonly SectionName[],
  ): Promise<Watch> {
    await mkdir(folder, { recursive: true, mode: 0o755 });
    return watchFolder(
      folder,
      (file) => this.#request(...sectionsOf(file)),
      () => this.#host.log.warn({ folder }, 'cannot watch a folder any more'),
    );
  }
}
