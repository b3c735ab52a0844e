import { join } from 'node:path';
import type { Finding } from '../../contract/finding.ts';
import type { KvmMove } from '../../contract/host-api/kvmMove.ts';
import type { KnownVmwareHost, VmwareSettings } from '../../contract/vmware/vmwareSettings.ts';
import { minuteMs } from '../../util/units.ts';
import type { Host } from '../host.ts';
import { notifyInBackground } from '../notify/send.ts';
import type { DiskKey } from '../quorum-disk/signedFile.ts';
import type { StatusFile } from '../run-files/statusFile.ts';
import { notKeeper, type VmwareStatus } from '../run-files/vmwareStatus.ts';
import { rm } from '../util/files.ts';
import { vmsOnKvm } from './hosts/onKvm.ts';
import { reach } from './hosts/reach.ts';
import { HostWatch } from './hostWatch.ts';
import { KeptFiles } from './keptFiles.ts';
import { Departures } from './moves/departures.ts';
import { Prober } from './prober.ts';
import { EsxiFailover } from './recovery/failover.ts';
import { keeperView } from './view.ts';

const surveyEveryMs = 2 * minuteMs;

/** The admin has chosen these, or the failover notifies of them. */
const untold = new Set(['vmware-version', 'vmware-keeper-alone', 'vmware-stop-planned', 'vmware-vms-down']);

/** VMs are down while these last, so each time is news. */
const outages = new Set(['vmware-storage-lost', 'vmware-vm-asks']);

const addressOf = ({ address, sshPort, apiPort, hostKey, certificate, setUpAt }: KnownVmwareHost): string =>
  JSON.stringify([address, sshPort, apiPort, hostKey, certificate, setUpAt]);
const keyOf = ({ id, host, subject, title }: Finding): string =>
  `${id} ${host} ${outages.has(id) ? title : subject}`;

/** Looks after all VMware hosts of the cluster, while this host has the quorum disk of their home. */
export class VmwareKeeper {
  readonly #host: Host;
  readonly #disk: DiskKey;
  readonly #status: StatusFile<VmwareStatus>;
  readonly #watches = new Map<string, HostWatch>();
  readonly #prober: Prober;
  readonly #departures: Departures;
  #onKvm: { at: number; vms: ReadonlyMap<string, string> } = { at: Number.NEGATIVE_INFINITY, vms: new Map() };
  /** Until when each problem is no news, by `clock.elapsed`. */
  readonly #told = new Map<string, number>();
  #vmCount = -1;
  readonly #wake: () => void;
  #failover: EsxiFailover | undefined;

  constructor(host: Host, disk: DiskKey, status: StatusFile<VmwareStatus>, wake: () => void) {
    this.#host = host;
    this.#disk = disk;
    this.#status = status;
    this.#wake = wake;
    this.#prober = new Prober(host);
    this.#departures = new Departures(host, wake);
  }

  /** Waits for no VMware host. Must be called every few seconds, and when the documents change. */
  async look(settings: VmwareSettings, moves: readonly KvmMove[]): Promise<void> {
    const { clock } = this.#host;
    const watches = await this.#follow(settings.hosts);
    this.#prober.look(
      watches.flatMap(({ reached: { known }, live: state }) => (state === undefined ? [] : { known, state })),
    );
    this.#departures.look(moves);
    this.#surveyKvm(moves);
    const probing = this.#prober.current?.name;
    const view = () =>
      keeperView({
        watches,
        moves,
        onKvm: this.#onKvm.vms,
        probing,
        isFailingOver: (name, vmx) => this.#failover?.handles(name, vmx) === true,
        now: clock.now(),
      });
    this.#failover ??= await EsxiFailover.open(this.#host, this.#disk, this.#wake);
    const found = await this.#failover.reconcile(settings, moves, watches, () => view().hosts);
    const { hosts, problems } = view();
    problems.push(...found);
    await this.#status.show({
      keeper: { hosts, progress: this.#departures.progress(), points: this.#failover.kvm.points },
      problems,
    });
    this.#tell(problems);
    const count = hosts.reduce((sum, { state }) => sum + (state?.vms.length ?? 0), 0);
    // A job for all VMs shows the new ones at once.
    if (count !== this.#vmCount && this.#vmCount >= 0)
      void this.#host.agent.lookAtBackups().catch(() => undefined);
    this.#vmCount = count;
  }

  async stop(): Promise<void> {
    this.#prober.stop();
    const watches = [...this.#watches.values()].map((watch) => watch.stop());
    await Promise.all([
      this.#failover?.stop(),
      ...watches,
      this.#departures.stop(),
      this.#status.show(notKeeper),
    ]);
  }

  /** Removes what is kept of hosts that the cluster no longer has. */
  async forgetAllBut(hosts: readonly KnownVmwareHost[]): Promise<void> {
    for (const [name, watch] of this.#watches) {
      if (hosts.some((known) => known.name === name)) continue;
      this.#watches.delete(name);
      this.#prober.forget(name);
      await watch.stop();
      await rm(join(this.#disk.folder, name), { recursive: true, force: true });
    }
  }

  async #follow(hosts: readonly KnownVmwareHost[]): Promise<HostWatch[]> {
    await this.forgetAllBut(hosts);
    const watches: HostWatch[] = [];
    for (const known of hosts) {
      let watch = this.#watches.get(known.name);
      if (
        watch === undefined ||
        (watch.reached.known !== known && addressOf(watch.reached.known) !== addressOf(known))
      ) {
        await watch?.stop();
        watch = new HostWatch(await reach(this.#host, known), new KeptFiles(this.#disk, known.name));
        this.#watches.set(known.name, watch);
      }
      watch.reached.known = known;
      watches.push(watch);
    }
    return watches;
  }

  #surveyKvm(moves: readonly KvmMove[]): void {
    const at = this.#host.clock.elapsed();
    // What a survey finds of a VM that is being moved is soon out of date.
    const settled = (vms: ReadonlyMap<string, string>) =>
      new Map([...vms].filter(([uuid]) => !moves.some((move) => move.uuid === uuid)));
    if (moves.length > 0) this.#onKvm.vms = settled(this.#onKvm.vms);
    if (at - this.#onKvm.at < surveyEveryMs) return;
    this.#onKvm.at = at;
    vmsOnKvm(this.#host).then(
      ({ defined }) => (this.#onKvm.vms = settled(defined)),
      (error: unknown) => this.#host.log.info({ error }, 'cannot ask the Linux hosts for their VMs'),
    );
  }

  /** Notifies of each problem once, and again only if it was gone for an hour, or is an outage. */
  #tell(problems: readonly Finding[]): void {
    const now = this.#host.clock.elapsed();
    for (const [key, until] of this.#told) if (now > until) this.#told.delete(key);
    const [first, ...more] = problems.filter(
      (problem) => !untold.has(problem.id) && !this.#told.has(keyOf(problem)),
    );
    const present = new Set(problems.map(keyOf));
    for (const [key, until] of this.#told)
      if (until === Number.POSITIVE_INFINITY && !present.has(key)) this.#told.delete(key);
    for (const problem of problems)
      this.#told.set(
        keyOf(problem),
        outages.has(problem.id) ? Number.POSITIVE_INFINITY : now + 60 * minuteMs,
      );
    if (first === undefined) return;
    const lines = [first.cause, first.remedy, ...more.slice(0, 30).map(({ title }) => title)];
    notifyInBackground(this.#host, {
      kind: 'vmware',
      title: first.title,
      lines: lines.filter((line) => line !== undefined),
    });
  }
}
