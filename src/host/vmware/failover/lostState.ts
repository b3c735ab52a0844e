import { posix } from 'node:path';
import { firstOf } from '../../../util/words.ts';
import type { Message } from '../../cluster/notify/message.ts';
import { isProbeVm } from '../../cluster/vmware-access/ownThings.ts';
import { type Observation, runsWell } from './observation.ts';

/** For a keeper that has found no state of its predecessor. Undefined if all VMs of the protected hosts run. Pure. */
export function lostStateMessage({ statuses }: Observation): Message | undefined {
  const lines = [...statuses].flatMap(([name, { known, state }]) => {
    if (known.protected !== true) return [];
    if (state === undefined) return `${name} does not answer, and its VMs are not known.`;
    const off = state.vms
      .filter((vm) => !isProbeVm(vm) && !runsWell(state, vm))
      .map((vm) => (vm.valid ? vm.name : posix.basename(vm.vmx, '.vmx')));
    return off.length === 0 ? [] : `Not running on ${name}: ${firstOf(off, 100)}.`;
  });
  if (lines.length === 0) return undefined;
  return {
    kind: 'vmware',
    title: 'Minime has no list of the VMs that should run on VMware.',
    lines: [...lines, 'Start those that should run. VMs that run are protected again.'],
  };
}
