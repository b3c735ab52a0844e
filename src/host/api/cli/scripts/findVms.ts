import { MinimeError } from '../../../../contract/errors.ts';
import { listed } from '../../../../contract/listed.ts';
import { isOutdated } from '../../../../contract/vm/copies.ts';
import type { InventoryVm } from '../../../../health/inventory/inventoryVm.ts';
import { kvmVm } from '../../../../health/inventory/kvmVm.ts';
import { selectVmwareVms } from '../../../../health/inventory/vmwareVms.ts';
import { stateOf } from '../../../../health/judge.ts';
import { responsibleInstance, selectVmRows } from '../../../../health/site/vms.ts';
import { readHealth } from '../../../agent/health/readHealth.ts';
import { configOf, type Host } from '../../../host.ts';
import { statusReader } from '../../healthStatus.ts';
import { vmsCalled } from './typedNames.ts';

export interface SiteVms {
  /** The list of VMs that a console would show, without outdated copies. */
  vms: InventoryVm[];
  /** Hosts that may run VMs, and do not tell them. */
  silent: string[];
}

export async function readVms(host: Host): Promise<SiteVms> {
  const { clusterId: id, clusterName: name } = await configOf(host);
  const { reports, status } = await readHealth(host, { read: statusReader(host), withRoom: false });
  const state = stateOf(reports, { id, name });
  const onVmware = [...selectVmwareVms(state).values()].flat().filter((vm) => !isOutdated(vm));
  const { quorate = false, members = [] } = status.sections.cluster ?? {};
  // Without quorum, a host that seems to be off may be the one that goes on.
  const isOff = (other: string): boolean =>
    quorate && members.some((one) => one.name === other && !one.online);
  const silent = reports.filter((report) =>
    'error' in report ? !isOff(report.host) : report.status.sections.vms === undefined,
  );
  return {
    vms: [...selectVmRows(state).map(kvmVm), ...onVmware],
    silent: silent.map((report) => report.host),
  };
}

/** The host that runs the VM, or would start it. */
export const placeOf = ({ kvm, home }: InventoryVm): string =>
  kvm === undefined || kvm.left !== null ? home : responsibleInstance(kvm).host.name;

/** The one VM that an admin means. Throws if there is none, or several. */
export function theVm(typed: string, { vms, silent }: SiteVms): InventoryVm {
  const found = vmsCalled(typed, vms);
  const [only] = found;
  if (only !== undefined && found.length === 1) return only;
  if (only !== undefined)
    throw new MinimeError({
      kind: 'invalid-input',
      message: `${found.length} VMs are called ${typed}, so nothing was changed.`,
      cause: `They are ${listed(found.map((vm) => `${vm.uuid} on ${placeOf(vm)}`))}.`,
      remedy: 'Use the UUID of the VM that you mean.',
    });
  if (silent.length > 0) throw new MinimeError(unknownThere(typed, silent));
  throw new MinimeError({
    kind: 'not-found',
    message: `No host has a VM ${typed}, so nothing was changed.`,
    remedy: '"vmcl vm list" shows the VMs.',
  });
}

export const unknownThere = (vm: string, silent: readonly string[]) =>
  ({
    kind: 'unreachable',
    message: `${vm} may be on ${listed([...silent])}, whose VMs are not known now.`,
    remedy: 'Look at "vmcl status", then try again.',
  }) as const;
