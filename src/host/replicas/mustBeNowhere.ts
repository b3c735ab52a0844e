import { MinimeError } from '../../contract/errors.ts';
import { locateCopies } from '../copies/locate.ts';
import { type Host } from '../host.ts';
import { type NamedVm, standingOf, vmxOfCopy } from '../store/register/entry.ts';
import { readEntry } from '../store/register/register.ts';
import { isClone } from './origins.ts';
import { replicaSettings } from './settings.ts';

/**
 * Guards the start of a replica without a fencing. Rejects unless the VM's ESXi host `from` was removed, or
 * answers and no longer has the VM. Also rejects if another host has the VM, or if a clone of it runs.
 * Resolves with the hosts that have clones.
 */
export async function mustBeNowhere(host: Host, vm: NamedVm, from: string): Promise<string[]> {
  const [settings, entry, { copies, silentVmware }] = await Promise.all([
    replicaSettings(host),
    readEntry(host, vm),
    locateCopies(host, vm.uuid, { everyVmwareHost: true }),
  ]);
  // `holder` is a host that has the VM itself, or the VM's ESXi host if that is silent and so may have it.
  const holder =
    copies.find(
      ({ id }) => standingOf(entry, id) === 'current' && !isClone(settings, { ...vm, vmx: vmxOfCopy(id) }),
    )?.host ?? silentVmware.find((name) => name === from);
  if (holder !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `${holder} has ${vm.name}, with newer data.`,
      remedy:
        'Start it there. If that host has failed, start the replica in the console, or on the host that looks after VMware.',
    });
  // Any copy that still counts as current is a clone: another VM on ESXi with the same UUID.
  const clones = copies.filter(({ id }) => standingOf(entry, id) === 'current');
  const running = clones.find(({ power, silent }) => power === 'on' && silent !== true);
  if (running !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `Another copy of ${vm.name} runs on ${running.host}.`,
      remedy: 'It may have newer data than the replica. If it has not, shut it down first.',
    });
  return clones.map((each) => each.host);
}
