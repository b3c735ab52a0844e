import type { ErrorInfo } from '../../../contract/errors.ts';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { minuteMs } from '../../../util/units.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { localDisksOf, nothingIsShared } from '../../replicas/localDisks.ts';
import { replicaSources } from '../../replicas/records.ts';
import { earlierReplicaIsKept } from '../../replicas/status.ts';
import { kvmCopyId } from '../../store/register/entry.ts';
import { pollReplicas } from '../../store/voters.ts';
import { downButWanted } from '../../wanted/wantedDown.ts';
import type { Replicating } from './ports.ts';

/**
 * Holds back the passes of a copy that an order has just made the VM, such as a restored one, until that
 * copy has started. A pass would overwrite the replica, which may be the next thing to try if the copy fails
 * to start. `KvmVms` asks `obstacleOf` in each round.
 */
export class UnstartedStates {
  readonly #platform: Replicating;
  /** The IDs of the copies that waited for their first start in the last round. */
  readonly #waiting = new Set<string>();
  /**
   * When a poll of the other hosts last showed that one may have a replica from before the VM's restore, by
   * UUID and `clock.elapsed`.
   */
  readonly #heardOfReplicaAt = new Map<string, number>();

  constructor(platform: Replicating) {
    this.#platform = platform;
  }

  /** Returns an obstacle while the VM's passes must wait. `entry` is its entry in the record of copies. */
  async obstacleOf(vm: VmRecord, entry: CopyEntry | undefined): Promise<ErrorInfo | undefined> {
    const copyId = kvmCopyId(vm.spec.copyMark);
    if (!(await this.#isWaiting(vm, entry))) {
      this.#waiting.delete(copyId);
      return undefined;
    }
    this.#waiting.add(copyId);
    return earlierReplicaIsKept;
  }

  /** True if this copy is off, and still waits for its first start. */
  async #isWaiting(vm: VmRecord, entry: CopyEntry | undefined): Promise<boolean> {
    const { host } = this.#platform;
    const { uuid, state, spec } = vm;
    // A copy without a mark is the original, which no order has made.
    if (!isOff(state) || spec.copyMark === undefined) return false;
    const source = await replicaSources.read(host, uuid);
    const copyId = kvmCopyId(spec.copyMark);
    // Nothing but a pass records `writtenAt`. If it is there, passes of this copy have begun already.
    if (source?.copyId === copyId && source.writtenAt !== undefined) return false;
    // A start is still to come if an order is in progress, or if the VM should run.
    if (entry?.order !== undefined) return true;
    if ((await downButWanted(host)).some((wanted) => wanted.uuid === uuid)) return true;
    if ((await this.#isAsRestored(vm, entry)) && (await this.#mayHaveEarlierReplica(uuid))) return true;
    // `downButWanted` is empty while this host shuts down, and before it has rejoined. During a shutdown the
    // last answer holds, and before the rejoin the copy counts as waiting.
    return (await hasFlag(host, 'shutting-down'))
      ? this.#waiting.has(copyId)
      : !(await hasFlag(host, 'rejoined'));
  }

  /**
   * True if a restore has made this copy, and nothing has written to its disks since. A restore may leave the
   * VM off, so that it is not wanted, and its first start may come days later.
   */
  async #isAsRestored({ spec }: VmRecord, entry: CopyEntry | undefined): Promise<boolean> {
    if (entry?.current?.cause !== 'restore') return false;
    const { replication } = this.#platform;
    const { disks } = localDisksOf(spec, nothingIsShared);
    // A disk whose time cannot be read counts as unwritten, which errs toward keeping the replica.
    const times = await Promise.all(disks.map(({ path }) => replication.writtenAt(path).catch(() => 0)));
    return Math.max(0, ...times) <= entry.current.at;
  }

  /** True if a host has a replica of an earlier generation, or does not answer. A yes holds for a minute. */
  async #mayHaveEarlierReplica(uuid: string): Promise<boolean> {
    const { host } = this.#platform;
    const now = host.clock.elapsed();
    if (now - (this.#heardOfReplicaAt.get(uuid) ?? Number.NEGATIVE_INFINITY) < minuteMs) return true;
    const { answers, silent } = await pollReplicas(host);
    const held = [...answers.values()].flatMap((each) => each.held);
    // A replica reports `earlierLossS` only if it is whole and of an earlier generation.
    const hasEarlierReplica = held.some((each) => each.uuid === uuid && each.earlierLossS !== undefined);
    if (silent.size === 0 && !hasEarlierReplica) return false;
    this.#heardOfReplicaAt.set(uuid, now);
    return true;
  }
}
