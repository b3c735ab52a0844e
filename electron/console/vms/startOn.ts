import { toErrorInfo } from '../../../src/contract/errors.ts';
import { askMember } from '../clusters/ask.ts';
import type { OperationContext } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { type NamedVm, VmSteps } from './vmSteps.ts';

/** Guests that boot at the same time slow each other down. */
const atOncePerHost = 2;

/** `node` is the host that has mounted the quorum disk with the VM's definition. */
export interface PlacedVm extends NamedVm {
  to: string;
}

interface StartOrder {
  sessions: Sessions;
  clusterId: string;
  vms: readonly PlacedVm[];
  by: string;
}

/**
 * Starts VMs that are off on the hosts that the admin chose. There is no timeout here, since the called hosts have
 * their own.
 */
export async function runStartOn(
  { sessions, clusterId, vms, by }: StartOrder,
  operation: OperationContext,
): Promise<void> {
  const steps = new VmSteps(vms, operation);
  const start = async ({ node, uuid, to }: PlacedVm): Promise<void> => {
    const onProgress = (detail: string) => operation.step(uuid, { detail });
    const options = { signal: operation.signal, timeoutMs: undefined, onProgress };
    try {
      await askMember(sessions, clusterId, node, 'vm.startOn', { uuid, to, by }, options);
      steps.ended(uuid);
    } catch (error) {
      steps.ended(uuid, toErrorInfo(error, { host: node }));
    }
  };
  const startAll = async (waiting: PlacedVm[]): Promise<void> => {
    for (let vm = waiting.shift(); vm !== undefined; vm = waiting.shift()) await start(vm);
  };
  await Promise.all(
    [...new Set(vms.map(({ to }) => to))].flatMap((host) => {
      const waiting = vms.filter(({ to }) => to === host);
      return Array.from({ length: atOncePerHost }, () => startAll(waiting));
    }),
  );
  steps.finish();
}
