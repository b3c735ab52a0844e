import { MinimeError } from '../../contract/errors.ts';
import { locateCopies } from '../copies/locate.ts';
import { type Host } from '../host.ts';
import { type NamedVm, standingOf, vmxOfCopy } from '../store/register/entry.ts';
import { readEntry } from '../store/register/register.ts';
import { isClone } from './origins.ts';
import { replicaSettings } from './settings.ts';

/**
 * Guards the start of the replica of an ESXi VM when no fencing proves that the VM is off. The replica may
 * then start only if no host has the VM any more. `from` is the ESXi host that had the VM: it must answer,
 * unless it was removed from Minime.
 *
 * A clone is another VM on ESXi with the same UUID. A clone that runs forbids the start too. Resolves with
 * the names of the hosts that have clones.
 */
export async function mustBeNowhere(host: Host, vm: NamedVm, from: string): Promise<string[]> {
  const [settings, entry, { copies, silentVmware }] = await Promise.all([
    replicaSettings(host),
    readEntry(host, vm),
    locateCopies(host, vm.uuid, { everyVmwareHost: true }),
  ]);
  const currentCopies = copies.filter(({ id }) => standingOf(entry, id) === 'current');
  const original = currentCopies.find(({ id }) => !isClone(settings, { ...vm, vmx: vmxOfCopy(id) }));
  // If the VM's ESXi host is silent, that host may still have the VM.
  const holder = original?.host ?? silentVmware.find((name) => name === from);
  if (holder !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `${holder} has ${vm.name}, with newer data.`,
      remedy:
        'Start it there. If that host has failed, start the replica in the console, or on the host that looks after VMware.',
    });
  // No host has the original, so all current copies are clones.
  const running = currentCopies.find(({ power, silent }) => power === 'on' && silent !== true);
  if (running !== undefined)
    throw new MinimeError({
      kind: 'conflict',
      message: `Another copy of ${vm.name} runs on ${running.host}.`,
      remedy: 'It may have newer data than the replica. If it has not, shut it down first.',
    });
  return currentCopies.map((clone) => clone.host);
}
