import { toErrorInfo } from '../../../src/contract/errors.ts';
import type { PowerAction } from '../../../src/contract/vm/vmPower.ts';
import { askMember } from '../clusters/ask.ts';
import type { OperationContext } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { type NamedVm, VmSteps } from './vmSteps.ts';

/**
 * Guests may be slow, and a host starts only a few VMs at a time. If a host is lost, its connection reports
 * that earlier.
 */
const answerMs = 15 * 60_000;

interface PowerOrder {
  sessions: Sessions;
  clusterId: string;
  action: PowerAction;
  vms: readonly NamedVm[];
  by: string;
}

/** Calls all hosts in parallel, each with all of its VMs. */
export async function runPower(
  { sessions, clusterId, action, vms, by }: PowerOrder,
  operation: OperationContext,
): Promise<void> {
  const steps = new VmSteps(vms, operation);
  const options = { signal: operation.signal, timeoutMs: answerMs };
  const ask = async (node: string): Promise<void> => {
    const uuids = vms.filter((vm) => vm.node === node).map(({ uuid }) => uuid);
    try {
      const request = { uuids, action, by };
      const { results } = await askMember(sessions, clusterId, node, 'vm.power', request, options);
      for (const { uuid, problem } of results)
        steps.ended(uuid, problem === undefined ? undefined : { host: node, ...problem });
    } catch (error) {
      for (const uuid of uuids) steps.ended(uuid, toErrorInfo(error, { host: node }));
    }
  };
  await Promise.all([...new Set(vms.map(({ node }) => node))].map(ask));
  steps.finish();
}
