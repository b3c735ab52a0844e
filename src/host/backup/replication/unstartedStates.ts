import type { ErrorInfo } from '../../../contract/errors.ts';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { kvmCopyId } from '../../copies/entry.ts';
import { downButWanted } from '../../copies/wantedDown.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { replicaSources } from '../../replicas/records.ts';
import { earlierReplicaIsKept } from '../../replicas/status.ts';
import { hasFlag } from '../../run-files/flags.ts';

/** A restored or chosen state that fails to start must not replace the replica, which may be the next one to try. */
export class UnstartedStates {
  readonly #host: Host;
  /** The IDs of the copies that waited for their first start at the last look. */
  readonly #waiting = new Set<string>();

  constructor(host: Host) {
    this.#host = host;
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

  async #isWaiting({ uuid, state, spec }: VmRecord, entry: CopyEntry | undefined): Promise<boolean> {
    const host = this.#host;
    if (!isOff(state) || spec.copyMark === undefined) return false;
    const [source, copyId] = [await replicaSources.read(host, uuid), kvmCopyId(spec.copyMark)];
    if (source?.copyId === copyId && source.writtenAt !== undefined) return false;
    if (entry?.order !== undefined || (await downButWanted(host)).some((vm) => vm.uuid === uuid)) return true;
    // A host wants no VM while it shuts down, or before it has rejoined.
    return (await hasFlag(host, 'shutting-down'))
      ? this.#waiting.has(copyId)
      : !(await hasFlag(host, 'rejoined'));
  }
}
