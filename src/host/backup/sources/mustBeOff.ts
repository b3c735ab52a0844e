import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import type { Host } from '../../host.ts';

const surveyMs = 10_000;
const notReplaced = 'its disks are not replaced';

/**
 * Rejects with `conflict` unless it is confirmed that the VM runs on no other host of the cluster, nor on
 * this one unless `mayRunHere`.
 */
export async function mustBeOff(
  host: Host,
  { uuid, name }: { uuid: string; name: string },
  { mayRunHere, consequence = notReplaced }: { mayRunHere: boolean; consequence?: string },
): Promise<void> {
  const here = (await host.hypervisor.vms()).find((vm) => vm.uuid === uuid);
  const processes = await host.hypervisor.processes();
  if ((here !== undefined && !isOff(here.state)) || processes.includes(uuid)) {
    if (mayRunHere) return;
    throw runs(name, 'this host', consequence);
  }
  if ((await host.config()) === undefined) return;
  const { members, localNode } = await host.engine.state();
  for (const { name: other } of members.filter((member) => member.name !== localNode)) {
    try {
      const { running } = await host.peers.call(other, 'survey', {}, { timeoutMs: surveyMs });
      if (running.some((vm) => vm.uuid === uuid)) throw runs(name, other, consequence);
    } catch (error) {
      if (error instanceof MinimeError && error.kind === 'conflict') throw error;
      // No answer is not proof: the VMs of that host may still be running.
      if ((await host.engine.lossOf(other)).state !== 'fenced')
        throw notKnown(name, other, toErrorInfo(error).message, consequence);
    }
  }
}

const runs = (name: string, where: string, consequence: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The VM ${name} runs on ${where}, so ${consequence}.`,
    remedy:
      consequence === notReplaced
        ? 'Shut it down first, or restore it as a new VM.'
        : 'Back it up where it runs.',
  });

const notKnown = (name: string, host: string, cause: string, consequence: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The VM ${name} may run on ${host}, which gives no answer, so ${consequence}.`,
    cause,
    remedy: `If ${host} is off, confirm that in Minime first.${consequence === notReplaced ? ' Or restore it as a new VM.' : ''}`,
  });
