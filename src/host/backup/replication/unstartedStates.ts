import type { ErrorInfo } from '../../../contract/errors.ts';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { minuteMs } from '../../../util/units.ts';
import { kvmCopyId } from '../../copies/entry.ts';
import { pollReplicas } from '../../copies/poll.ts';
import { downButWanted } from '../../copies/wantedDown.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { localDisksOf } from '../../replicas/localDisks.ts';
import { replicaSources } from '../../replicas/records.ts';
import { earlierReplicaIsKept } from '../../replicas/status.ts';
import { hasFlag } from '../../run-files/flags.ts';
import type { Replicating } from './ports.ts';

/** A restored or chosen state that fails to start must not replace the replica, which may be the next one to try. */
export class UnstartedStates {
  readonly #platform: Replicating;
  /** The IDs of the copies that waited for their first start at the last look. */
  readonly #waiting = new Set<string>();
  /** By UUID: when the other hosts last said that they may have a replica from before its restore. */
  readonly #heardOfReplicaAt = new Map<string, number>();

  constructor(platform: Replicating) {
    this.#platform = platform;
  }

  async obstacleOf(vm: VmRecord, entry: CopyEntry | undefined): Promise<ErrorInfo | undefined> {
    const copyId = kvmCopyId(vm.spec.copyMark);
    if (!(await this.#isWaiting(vm, entry))) {
      this.#waiting.delete(copyId);
      return undefined;
    }
    this.#waiting.add(copyId);
    return earlierReplicaIsKept;
  }

  async #isWaiting(vm: VmRecord, entry: CopyEntry | undefined): Promise<boolean> {
    const { host } = this.#platform;
    const { uuid, state, spec } = vm;
    if (!isOff(state) || spec.copyMark === undefined) return false;
    const [source, copyId] = [await replicaSources.read(host, uuid), kvmCopyId(spec.copyMark)];
    if (source?.copyId === copyId && source.writtenAt !== undefined) return false;
    if (entry?.order !== undefined || (await downButWanted(host)).some((vm) => vm.uuid === uuid)) return true;
    if ((await this.#isAsRestored(vm, entry)) && (await this.#mayHaveEarlierReplica(uuid))) return true;
    // A host wants no VM while it shuts down, or before it has rejoined.
    return (await hasFlag(host, 'shutting-down'))
      ? this.#waiting.has(copyId)
      : !(await hasFlag(host, 'rejoined'));
  }

  /** A restore may leave the VM off, so that nobody wants it, and its first start comes days later. */
  async #isAsRestored({ spec }: VmRecord, entry: CopyEntry | undefined): Promise<boolean> {
    if (entry?.current?.cause !== 'restore') return false;
    const { replication } = this.#platform;
    const { disks } = localDisksOf(spec, () => false);
    const times = await Promise.all(disks.map(({ path }) => replication.writtenAt(path).catch(() => 0)));
    return Math.max(0, ...times) <= entry.current.at;
  }

  async #mayHaveEarlierReplica(uuid: string): Promise<boolean> {
    const { host } = this.#platform;
    const now = host.clock.elapsed();
    if (now - (this.#heardOfReplicaAt.get(uuid) ?? Number.NEGATIVE_INFINITY) < minuteMs) return true;
    const { answers, silent } = await pollReplicas(host);
    const held = [...answers.values()].flatMap((each) => each.held);
    if (silent.size === 0 && !held.some((each) => each.uuid === uuid && each.earlierLossS !== undefined))
      return false;
    this.#heardOfReplicaAt.set(uuid, now);
    return true;
  }
}
