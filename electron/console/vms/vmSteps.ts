import { type ErrorInfo, MinimeError } from '../../../src/contract/errors.ts';
import type { OperationContext } from '../operations/operations.ts';

export interface NamedVm {
  /** The host that the VM is on. */
  node: string;
  onVmware?: true | undefined;
  uuid: string;
  name: string;
}

/** One operation on several VMs, with a step for each. A failed step does not affect the others. */
export class VmSteps {
  readonly #vms: readonly NamedVm[];
  readonly #operation: OperationContext;
  readonly #problems: ErrorInfo[] = [];

  constructor(vms: readonly NamedVm[], operation: OperationContext) {
    this.#vms = vms;
    this.#operation = operation;
    for (const { node, uuid, name } of vms)
      operation.step(uuid, { host: node, title: name, state: 'running' });
  }

  ended(uuid: string, problem?: ErrorInfo): void {
    if (problem === undefined) {
      this.#operation.step(uuid, { state: 'done' });
      return;
    }
    this.#problems.push(problem);
    this.#operation.step(uuid, {
      state: this.#operation.signal.aborted ? 'cancelled' : 'failed',
      error: problem,
    });
  }

  /** Throws if a step failed. */
  finish(): void {
    const [first] = this.#problems;
    if (first === undefined) return;
    if (this.#operation.signal.aborted)
      throw new MinimeError({ kind: 'cancelled', message: 'The operation was cancelled.' });
    if (this.#vms.length === 1) throw new MinimeError(first);
    throw new MinimeError({
      kind: first.kind,
      message: `${this.#problems.length} of ${this.#vms.length} VMs failed.`,
      cause: this.#problems.map(({ message }) => message).join(' '),
    });
  }
}
