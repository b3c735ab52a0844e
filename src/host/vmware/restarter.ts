import { type ErrorInfo, toErrorInfo } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import { isInTransit, type KvmMove } from '../../contract/host-api/kvmMove.ts';
import { pause } from '../../util/time.ts';
import { dayMs, minuteMs } from '../../util/units.ts';
import { noteEvent } from '../cluster/history/note.ts';
import { notifyInBackground } from '../cluster/notify/send.ts';
import { dropRestarts, type PendingRestart } from '../cluster/vmware-access/restarts.ts';
import type { Host } from '../host.ts';
import { type CopyRecord, isOutdatedOnVmware } from '../store/register/entry.ts';
import { hasFiles } from './failover/observation.ts';
import type { HostWatch } from './hostWatch.ts';
import { registered, restart, restartLockOf } from './power.ts';
import { isSameBoot } from './vmEnd.ts';

const retryMs = 30_000;

interface Situation {
  restarts: readonly PendingRestart[];
  moves: readonly KvmMove[];
  record: CopyRecord;
  watches: readonly HostWatch[];
  /** What the hosts had said when the failover last saved its journal. */
  recorded: ReadonlyMap<HostWatch, HostWatch['live']>;
  isFailingOver: (host: string, vmx: string) => boolean;
}

/** Starts the VMs that Minime has asked to shut down, if no move, action or failover is left to do so. */
export class Restarter {
  readonly #host: Host;
  readonly #end = new AbortController();
  /** Both by UUID. */
  readonly #busy = new Set<string>();
  readonly #errors = new Map<string, ErrorInfo>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** Waits for no VMware host. Returns a problem for each VM that may be down. */
  reconcile({ restarts, moves, record, watches, recorded, isFailingOver }: Situation): Finding[] {
    for (const uuid of this.#errors.keys())
      if (!restarts.some((each) => each.uuid === uuid)) this.#errors.delete(uuid);
    const problems: Finding[] = [];
    for (const pending of restarts) {
      const { uuid, vmx, host } = pending;
      const move = moves.find((each) => each.uuid === uuid);
      if (move !== undefined && isInTransit(move)) continue;
      const watch = watches.find(({ reached }) => reached.known.name === host);
      const runsElsewhere = watches.some(
        (other) =>
          other !== watch &&
          hasFiles(other.live, pending) &&
          other.live?.vms.some((vm) => vm.vmx === vmx && vm.valid && vm.power === 'on'),
      );
      if (move?.phase === 'moved' || runsElsewhere || isOutdatedOnVmware(record, pending))
        this.#run(pending, () => this.#drop(pending));
      else if (watch === undefined) this.#run(pending, () => this.#drop(pending, `${host} was removed.`));
      else if (!isFailingOver(host, vmx)) {
        if (watch.live !== undefined)
          this.#run(pending, () => this.#startIfOff(watch, pending, recorded.get(watch)));
        const isLost = watch.silent !== undefined && this.#host.clock.now() - watch.silent.since > minuteMs;
        const error = isLost ? watch.silent?.error : this.#errors.get(uuid);
        if (error !== undefined) problems.push(notRestarted(pending, error));
      }
    }
    return problems;
  }

  stop(): void {
    this.#end.abort();
  }

  async #startIfOff(watch: HostWatch, pending: PendingRestart, recorded: HostWatch['live']): Promise<void> {
    const { name, host, vmx } = pending;
    const { vms, bootedAt } = await watch.refresh();
    const entry = vms.find((vm) => vm.vmx === vmx);
    if (entry === undefined && pending.register !== true)
      return await this.#drop(pending, `${host} no longer has it.`);
    if (entry?.valid === true && entry.power !== 'off') {
      // Until the journal has the VM, only the pending restart says that it should run.
      if (recorded?.vms.some((vm) => vm.vmx === vmx && vm.valid && vm.power !== 'off') !== true) return;
      if (pending.wasOff === true || !isSameBoot(bootedAt, pending.bootedAt)) await this.#drop(pending);
      else if (this.#host.clock.now() - pending.since > dayMs)
        await this.#drop(pending, 'Its guest has not shut down within a day. If it does now, it stays off.');
      return;
    }
    const start = async (): Promise<void> => {
      const vm = await registered(watch.reached, pending);
      this.#end.signal.throwIfAborted();
      if (vm.power !== 'off' || !(await restart(watch.reached, vm))) return;
      const text = `${name} was started again on ${host}, after a shutdown that Minime had asked for.`;
      await noteEvent(this.#host, { kind: 'vm-power', severity: 'info', text });
    };
    await this.#host.exclusively(restartLockOf(pending.uuid), start, 600);
  }

  /** `why`: set if it has not been restarted. */
  async #drop({ uuid, name, since }: PendingRestart, why?: string): Promise<void> {
    await dropRestarts(this.#host, [uuid], (later) => later.since !== since);
    if (why === undefined) return;
    const title = `Minime no longer waits to restart ${name}. Check whether it runs.`;
    notifyInBackground(this.#host, { kind: 'vmware', title, lines: [why] });
    await noteEvent(this.#host, { kind: 'vmware', severity: 'warning', text: `${title} ${why}` });
  }

  #run({ uuid, name }: PendingRestart, work: () => Promise<void>): void {
    if (this.#busy.has(uuid)) return;
    this.#busy.add(uuid);
    const failed = async (error: unknown): Promise<void> => {
      this.#host.log.warn({ error, vm: name }, 'cannot restart a VMware VM; retrying in 30 s');
      this.#errors.set(uuid, toErrorInfo(error));
      await pause(this.#host.clock, retryMs, { signal: this.#end.signal });
    };
    void work()
      .then(() => this.#errors.delete(uuid), failed)
      .finally(() => this.#busy.delete(uuid));
  }
}

const notRestarted = ({ name, host }: PendingRestart, { message, cause = '' }: ErrorInfo): Finding => ({
  id: 'vmware-restart-failed',
  severity: 'error',
  host,
  subject: name,
  title: `${name} may be down: Minime had it shut down, and cannot start it on ${host}.`,
  cause: `${message} ${cause}`.trim(),
  remedy: `Minime keeps trying. Repair ${host}, or restore the VM from a backup.`,
});
