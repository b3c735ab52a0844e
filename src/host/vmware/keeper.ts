import { join } from 'node:path';
import type { KvmMove } from '../../contract/host-api/kvmMove.ts';
import type { KnownVmwareHost, VmwareSettings } from '../../contract/vmware/vmwareSettings.ts';
import { minuteMs } from '../../util/units.ts';
import type { DiskKey } from '../cluster/quorum-disk/signedFile.ts';
import { isPaused } from '../cluster/run-files/pause.ts';
import type { StatusFile } from '../cluster/run-files/statusFile.ts';
import { notKeeper, type VmwareStatus } from '../cluster/run-files/vmwareStatus.ts';
import { vmsOnKvm } from '../cluster/vmware-access/onKvm.ts';
import { reach } from '../cluster/vmware-access/reach.ts';
import { pendingRestarts } from '../cluster/vmware-access/restarts.ts';
import { endAlarm } from '../failover/shared/alarm.ts';
import type { Host } from '../host.ts';
import { commitTo } from '../store/homeState.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { rm } from '../util/files.ts';
import { EsxiFailover } from './failover/failover.ts';
import { HostWatch } from './hostWatch.ts';
import { KeptFiles } from './keptFiles.ts';
import { Departures } from './moves/departures.ts';
import { Prober } from './prober.ts';
import { ProblemNotifier } from './problemNotifier.ts';
import { Restarter } from './restarter.ts';
import { keeperView } from './view.ts';

const surveyEveryMs = 2 * minuteMs;

const addressOf = ({ address, sshPort, apiPort, hostKey, certificate, setUpAt }: KnownVmwareHost): string =>
  JSON.stringify([address, sshPort, apiPort, hostKey, certificate, setUpAt]);

/** Looks after all VMware hosts of the cluster, while this host has the quorum disk of their home. */
export class VmwareKeeper {
  readonly #host: Host;
  readonly #disk: DiskKey;
  readonly #status: StatusFile<VmwareStatus>;
  readonly #watches = new Map<string, HostWatch>();
  readonly #prober: Prober;
  readonly #restarter: Restarter;
  readonly #departures: Departures;
  #onKvm: { at: number; vms: ReadonlyMap<string, string> } = { at: Number.NEGATIVE_INFINITY, vms: new Map() };
  readonly #notifier: ProblemNotifier;
  #vmCount = -1;
  readonly #wake: () => void;
  #failover: EsxiFailover | undefined;

  constructor(host: Host, disk: DiskKey, status: StatusFile<VmwareStatus>, wake: () => void) {
    this.#host = host;
    this.#disk = disk;
    this.#status = status;
    this.#wake = wake;
    this.#notifier = new ProblemNotifier(host);
    this.#prober = new Prober(host);
    this.#restarter = new Restarter(host);
    this.#departures = new Departures(host, wake);
  }

  /** Waits for no VMware host. Must be called every few seconds, and when the documents change. */
  async reconcile(settings: VmwareSettings, moves: readonly KvmMove[]): Promise<void> {
    const { clock } = this.#host;
    // First, since the watches begin with the last states that this inherits.
    this.#failover ??= await EsxiFailover.open(this.#host, this.#disk, this.#wake);
    const watches = await this.#follow(settings.hosts);
    const paused = await isPaused(this.#host);
    if (!paused) this.#prober.startDue(watches);
    const [record, { restarts }] = await Promise.all([
      knownCopies(this.#host),
      pendingRestarts.read(this.#host.engine),
    ]);
    const isFailingOver = (name: string, vmx: string): boolean => this.#failover?.handles(name, vmx) === true;
    this.#departures.reconcile(
      moves,
      watches,
      record,
      ({ uuid, from, vmx }) => restarts.some((each) => each.uuid === uuid) || isFailingOver(from, vmx),
    );
    this.#surveyKvm(moves);
    const probing = this.#prober.current?.name;
    const view = () =>
      keeperView({
        watches,
        moves,
        onKvm: this.#onKvm.vms,
        replicas: this.#failover?.outlook.replicas,
        probing,
        record,
        restarts,
        isFailingOver,
        now: clock.now(),
      });
    const recorded = new Map(watches.map((watch) => [watch, watch.live]));
    const found = await this.#failover.reconcile(settings, moves, watches, () => view().hosts);
    if (found.some(({ id }) => id === 'vmware-journal-not-saved')) recorded.clear();
    const { hosts, problems: seen } = view();
    const problems = [
      ...seen.filter(({ id, host = '' }) => id !== 'vmware-host-silent' || !this.#failover?.awaits(host)),
      ...found,
      ...(paused
        ? []
        : this.#restarter.reconcile({ restarts, moves, record, watches, recorded, isFailingOver })),
    ];
    await this.#status.show({
      keeper: { hosts, progress: this.#departures.progress(), points: this.#failover.kvm.points },
      problems,
    });
    await this.#notifier.reconcile(problems, watches);
    const count = hosts.reduce((sum, { state }) => sum + (state?.vms.length ?? 0), 0);
    // A job for all VMs shows the new ones at once.
    if (count !== this.#vmCount && this.#vmCount >= 0)
      void this.#host.agent.lookAtBackups().catch(() => undefined);
    this.#vmCount = count;
  }

  /** With `leavesStatus`, the sender still takes this host for the keeper. */
  async stop({ leavesStatus = false } = {}): Promise<void> {
    this.#prober.stop();
    this.#restarter.stop();
    const watches = [...this.#watches.values()].map((watch) => watch.stop());
    await Promise.all([
      this.#failover?.stop(),
      ...watches,
      this.#departures.stop(),
      leavesStatus ? undefined : this.#status.show(notKeeper),
    ]);
  }

  /** Removes what is kept of hosts that the cluster no longer has. */
  async forgetAllBut(hosts: readonly KnownVmwareHost[]): Promise<void> {
    for (const [name, watch] of this.#watches) {
      if (hosts.some((known) => known.name === name)) continue;
      this.#watches.delete(name);
      this.#prober.forget(name);
      await watch.stop();
      await endAlarm(this.#host, name);
      // What is left of a forgotten host harms nobody, and the next commit removes it from the mirrors.
      await commitTo(this.#host, this.#disk, ({ folder }) =>
        rm(join(folder, name), { recursive: true, force: true }),
      ).catch((error: unknown) => this.#host.log.warn({ error }, `cannot remove the files of ${name}`));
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
}
