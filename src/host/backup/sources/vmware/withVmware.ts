import { MinimeError } from '../../../../contract/errors.ts';
import { domainName } from '../../../../vmware/domain.ts';
import { keptVms } from '../../../cluster/vmware-access/keptVms.ts';
import { reach } from '../../../cluster/vmware-access/reach.ts';
import type { Host } from '../../../host.ts';
import { vmwareCopyId } from '../../../store/register/entry.ts';
import type { BackupSource, Definition, SourceVm } from '../source.ts';
import { snapshotOf } from './snapshot.ts';

interface VmwareSourceVm extends SourceVm {
  vmwareHost: string;
  vmx: string;
  /** Why it must not be backed up. */
  refusal: MinimeError | undefined;
}

const isVmware = (vm: SourceVm): vm is VmwareSourceVm => 'vmwareHost' in vm;

/** Adds the VMware VMs that this host looks after to its own. A backup of one of its own asks no VMware host. */
export function withVmware(host: Host, own: BackupSource): BackupSource {
  const definitions = new Map<string, Definition>();
  return {
    vms: async (wanted) => {
      const [here, kept] = await Promise.all([own.vms(wanted), keptVms(host)]);
      const others = kept.map(({ uuid, name, vmx, power, host: vmwareHost, findings }): VmwareSourceVm => {
        const twin = findings.find(({ id }) => id === 'vmware-same-uuid');
        const refusal =
          twin &&
          new MinimeError({ kind: 'conflict', message: twin.title, cause: twin.cause, remedy: twin.remedy });
        const state = power === 'off' ? 'shut-off' : 'running';
        return {
          uuid,
          name: domainName(name),
          state,
          copyId: vmwareCopyId(vmx),
          isBeingRestored: false,
          vmwareHost,
          vmx,
          refusal,
        };
      });
      return [...here, ...others];
    },
    definition: async (vm) => definitions.get(vm.uuid) ?? (await own.definition(vm)),
    snapshot: async (vm, options) => {
      definitions.delete(vm.uuid);
      if (!isVmware(vm)) return await own.snapshot(vm, options);
      if (vm.refusal !== undefined) throw vm.refusal;
      const reached = await reach(host, vm.vmwareHost);
      try {
        const { snapshot, definition } = await snapshotOf(reached, vm, options);
        definitions.set(vm.uuid, definition);
        return snapshot;
      } catch (error) {
        await reached.vmware.close();
        throw error;
      }
    },
  };
}
