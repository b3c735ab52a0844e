import { MinimeError } from '../../../../contract/errors.ts';
import type { VmwareHosts } from '../../../ports/vmware.ts';
import { callOn, forwarding, plainCalls, replicaDiskCalls } from '../wire/forwarding.ts';
import type { WorkstationHost } from './workstationHost.ts';

/** Adds the hosts with Workstation. Their adapter is loaded when it is first used. `folder`: in memory, for SSH. */
export const withWorkstation = (esxi: VmwareHosts, folder: string): VmwareHosts => ({
  ...esxi,
  open: (address, login) => {
    const other = esxi.open(address, login);
    if (address.workstation === undefined) return other;
    let host: Promise<WorkstationHost> | undefined;
    return {
      ...forwarding(
        [...plainCalls, 'takeOver', 'diskFiles', 'cloneDisk', 'openDisk', 'openFlatDisk', 'createDisk'],
        async (name, given) => {
          host ??= import('./workstationHost.ts').then(({ shellOf, workstationHost }) =>
            workstationHost(address, login, shellOf(address, login, folder)),
          );
          return await callOn(await host, name, given);
        },
      ),
      ...forwarding(replicaDiskCalls, () =>
        Promise.reject(new MinimeError({ kind: 'unsupported', message: 'Workstation keeps no replicas.' })),
      ),
      signsOfLife: () => other.signsOfLife(),
      close: async () => {
        const open = host;
        host = undefined;
        await open?.then((one) => one.close()).catch(() => undefined);
      },
    };
  },
});
