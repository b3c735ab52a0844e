import { lossInWords } from '../../../contract/vm/replicas.ts';
import { type StartState, type StartStates, stateInWords } from '../../../contract/vm/startStates.ts';
import { quoted } from '../../adapters/vmware/ssh/shell.ts';
import { keptVms } from '../../cluster/vmware-access/keptVms.ts';
import { utcTime } from '../../copies/words.ts';
import type { Host } from '../../host.ts';
import { replicaSettings } from '../../replicas/settings.ts';
import type { NamedVm } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { lastSeenVms } from '../../wanted/vmLists.ts';

/** Returns every VM that this host has heard of, since no host may have the one that is asked for any more. */
export async function knownVms(host: Host): Promise<NamedVm[]> {
  const { vms, vmware } = await replicaSettings(host);
  return [
    ...(await lastSeenVms(host)).values(),
    ...(await keptVms(host)),
    ...(await knownCopies(host)).values(),
    ...Object.entries({ ...vmware, ...vms }).map(([uuid, { name }]) => ({ uuid, name })),
  ];
}

/** Each state comes with the command that shows what its start would do. */
export function stateLines(vm: NamedVm, { states, gaps }: StartStates, now: number): string[] {
  const linesOf = (state: StartState): string[] => [
    `${stateInWords(state)}, as of ${utcTime(state.at)} (${lossInWords(Math.max(0, now - state.at) / 1000)} ago), would lose up to ${lossInWords(state.lossS)}. ${state.note ?? ''}`.trim(),
    `  ${commandFor(vm, state)}`,
  ];
  return [
    ...(states.length === 0 ? [`${vm.name} has no other state to start from.`] : states.flatMap(linesOf)),
    ...gaps,
  ];
}

function commandFor({ uuid }: NamedVm, { kind, node, id = '', folder = '' }: StartState): string {
  if (kind === 'replica') return `On ${node}: vmcl replica start ${uuid}`;
  if (kind === 'old-disks') return `On ${node}: vmcl replica start ${uuid} --old-disks ${quoted(id)}`;
  return `On the host that is to run it (then start it there): vmcl backup restore ${uuid} -r ${quoted(folder)} --point ${id} --replace`;
}
