import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { type VmwareAction, vmwareActions } from '../../../src/contract/host-api/vmwareCalls.ts';
import type { PowerAction } from '../../../src/contract/vm/vmPower.ts';
import { type VmResult } from '../../../src/contract/vm/vmPower.ts';
import { askMember } from '../clusters/ask.ts';
import { keeperMember } from '../clusters/keeper.ts';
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
  action: PowerAction | VmwareAction;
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
  const order = ({ node, onVmware }: NamedVm, uuids: string[]): Promise<{ results: VmResult[] }> => {
    const ofVmware = vmwareActions.find((each) => each === action);
    if (onVmware && ofVmware !== undefined)
      return askMember(
        sessions,
        clusterId,
        keeperMember(sessions, clusterId).name,
        'vmware.act',
        { host: node, uuids, action: ofVmware, by },
        options,
      );
    if (!onVmware && action !== 'track-changes')
      return askMember(sessions, clusterId, node, 'vm.power', { uuids, action, by }, options);
    throw new MinimeError({ kind: 'unsupported', message: `The VMs of ${node} have no action "${action}".` });
  };
  // A machine may have both libvirt and Workstation.
  const placeOf = ({ node, onVmware }: NamedVm): string => `${onVmware} ${node}`;
  const ask = async (first: NamedVm): Promise<void> => {
    const { node } = first;
    const uuids = vms.filter((vm) => placeOf(vm) === placeOf(first)).map(({ uuid }) => uuid);
    try {
      const { results } = await order(first, uuids);
      // An action that a failover would undo is not shown as done.
      for (const { uuid, unsaved, problem = unsaved } of results)
        steps.ended(uuid, problem === undefined ? undefined : { host: node, ...problem });
    } catch (error) {
      for (const uuid of uuids) steps.ended(uuid, toErrorInfo(error, { host: node }));
    }
  };
  await Promise.all([...new Map(vms.map((vm) => [placeOf(vm), vm])).values()].map(ask));
  steps.finish();
}
