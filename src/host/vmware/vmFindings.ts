import type { Finding } from '../../contract/finding.ts';
import { datastoreOf, type VmwareState, type VmwareVm } from '../../contract/vmware/vmwareState.ts';
import { asClause } from '../../util/words.ts';
import { obstacleOf, whyLeftOut } from '../cluster/vmware-access/obstacles.ts';
import { ownSnapshots } from '../cluster/vmware-access/ownThings.ts';
import { sameUuid } from '../cluster/vmware-access/reach.ts';
import { findingOf } from '../util/findingOf.ts';

export interface Surroundings {
  host: string;
  prefix: string;
  state: VmwareState;
  isWorkstation: boolean;
  /** The name of another VM of VMware with its UUID. */
  twin: string | undefined;
  /** The Linux host that has a VM with its UUID, although none is being moved there. */
  onKvm: string | undefined;
}

/** What an admin must know about a VM of VMware. Pure. */
export function vmFindings(
  vm: VmwareVm,
  { host, prefix, state, isWorkstation, twin, onKvm }: Surroundings,
): Finding[] {
  const of = { host, subject: vm.name };
  if (!vm.valid) {
    return [
      {
        ...of,
        id: 'vmware-vm-invalid',
        severity: 'warning',
        title: `${host} cannot read the files of ${vm.name}, so it can neither start nor back up that VM.`,
        // A host may show such a VM under a placeholder's name, so the path is given too.
        cause: `The datastore of ${vm.vmx} is gone, that file is damaged, or the VM runs on another host.`,
        remedy: 'Repair that, or unregister it. Do not delete it: that deletes its files.',
      },
    ];
  }
  const obstacle = obstacleOf(state, vm);
  const found: Finding[] = [];
  if (obstacle !== undefined)
    found.push(findingOf(obstacle, { ...of, id: 'vmware-vm-unsupported', severity: 'error' }));
  if (twin !== undefined)
    found.push(findingOf(sameUuid(vm.name, twin), { ...of, id: 'vmware-same-uuid', severity: 'error' }));
  if (onKvm !== undefined) {
    found.push({
      ...of,
      id: 'vmware-vm-twice',
      severity: 'error',
      title: `${vm.name} is on both ${host} and ${onKvm}${vm.power === 'on' ? `, and runs on ${host}` : ''}. Only the one on ${onKvm} is backed up.`,
      cause:
        'It was moved, restored or imported to KVM. The two have the same addresses, and different data.',
      remedy: `Keep one: shut the other down, and unregister or undefine it.`,
    });
  }
  if (vm.question !== undefined) {
    const remedy = `Answer it in the Host Client of ${host}.`;
    const title = `${vm.name} is halted by a question.`;
    found.push({ ...of, id: 'vmware-vm-asks', severity: 'error', title, cause: vm.question.text, remedy });
  }
  if (vm.needsConsolidation) {
    found.push({
      ...of,
      id: 'vmware-vm-unconsolidated',
      severity: 'warning',
      title: `${vm.name} still writes to the delta of a removed snapshot, which grows.`,
      remedy: `Minime tries for some hours to merge it. If it stays, choose Snapshots, Consolidate disks in the Host Client of ${host}.`,
    });
  }
  for (const disk of obstacle === undefined ? vm.disks : []) {
    const why = whyLeftOut(vm, disk);
    if (why === undefined) continue;
    const title = `The disk ${disk.slot} of ${vm.name} is not backed up, because ${asClause(why)}.`;
    found.push({ ...of, id: 'vmware-disk-left-out', severity: 'warning', title });
  }
  const hasSnapshots = vm.snapshots.length > ownSnapshots(prefix, vm).length;
  if (isWorkstation && datastoreOf(state, vm.vmx) === undefined) {
    found.push({
      ...of,
      id: 'vmware-vm-outside',
      severity: 'warning',
      title: `${vm.name} is in none of the folders of ${host}. It does not fail over, and is backed up only while it runs.`,
      remedy: `Set ${host} up again, with a folder that holds ${vm.vmx}.`,
    });
  }
  if (!isWorkstation && !vm.tracksChanges && (state.freeLicence || hasSnapshots)) {
    found.push({
      ...of,
      id: 'vmware-vm-untracked',
      severity: 'info',
      title: `Each backup of ${vm.name} reads its disks whole: changed block tracking is off.`,
      remedy: hasSnapshots
        ? 'Delete its snapshots, then choose Track changes.'
        : 'Choose Track changes. That restarts it once.',
    });
  }
  if (hasSnapshots) {
    const title = `${vm.name} has snapshots. Backups and moves take its present state, without them.`;
    found.push({ ...of, id: 'vmware-vm-snapshots', severity: 'info', title });
  }
  return found;
}
