import type { Acknowledgement } from '../../contract/cluster/acknowledgement.ts';
import type { Finding } from '../../contract/finding.ts';
import type { SystemSection } from '../../contract/host-api/hostState.ts';
import { firstOf } from '../../util/words.ts';
import type { ClusterBackups } from '../site/backups.ts';
import type { EsxiVm } from '../site/vmware.ts';
import { namesOf, type Risk, risksOf } from './risk.ts';
import type { Coverage, SiteVm } from './siteVms.ts';
/** Every VM that is neither backed up nor excluded, unless its host reports that itself. */
export function vmRisks(
  vms: readonly SiteVm[],
  { settings, revision }: ClusterBackups,
  words: readonly Acknowledgement[],
): Risk[] {
  const those = (coverage: Coverage) =>
    vms.filter((vm) => vm.coverage === coverage).map((vm) => ({ ...vm, key: vm.uuid }));
  if (settings.jobs.length === 0)
    // If jobs are made and deleted again, the admin is asked again.
    return risksOf(
      vms.length === 0 ? [] : [{ key: `revision ${revision}`, name: 'all VMs' }],
      words,
      () => noJob,
    );
  const waiting = those('waiting');
  return [
    ...risksOf(those('passed-over'), words, (some) => ({
      id: 'backup-vms-passed-over',
      severity: 'error',
      title: `${namesOf(some)}: in a job, but not backed up`,
      cause: [...new Set(some.map(({ why }) => why))].join(' '),
      remedy: 'Fix that, or accept that there is no backup.',
    })),
    ...risksOf(those('no-job'), words, (some) => ({
      id: 'backup-vms-in-no-job',
      severity: 'warning',
      title: `${namesOf(some)}: in no backup job`,
      remedy: 'Add each to a job, or accept that it has no backup.',
    })),
    ...(waiting.length === 0 ? [] : [{ finding: stillWaiting(waiting) }]),
  ];
}

const noJob: Finding = {
  id: 'backup-no-job',
  severity: 'warning',
  title: 'No VM is backed up: there is no backup job',
  remedy: 'Add a job under Backups. If you back up in another way, accept this.',
};

const stillWaiting = (vms: readonly SiteVm[]): Finding => ({
  id: 'backup-vms-waiting',
  severity: 'warning',
  title: `${namesOf(vms)}: no restore point is known yet`,
  cause:
    'A host finds the restore points of a VM that has moved to it within a minute or two. Otherwise the first backup has not ended, or the points were deleted.',
  remedy: 'If this lasts, see the tasks under Backups, and the History.',
});

/** `known`: the VMs of Workstation on a host of the cluster may be looked after as those of a VMware host. */
export function foreignRisks(
  systems: readonly SystemSection[],
  known: readonly EsxiVm[],
  words: readonly Acknowledgement[],
): Risk[] {
  const items = systems.flatMap(({ nodeName, foreignVms = [] }) =>
    foreignVms
      .filter(({ name }) => !known.some(({ vmx }) => vmx === name))
      .map(({ name, kind, user }) => ({
        key: `${nodeName} ${user} ${name}`,
        name,
        where: `${kind} of ${user} on ${nodeName}`,
      })),
  );
  return risksOf(items, words, (some) => ({
    id: 'backup-vms-foreign',
    severity: 'warning',
    title: `${namesOf(some)}: neither backed up nor restarted by Minime`,
    cause: `Found under ${firstOf([...new Set(some.map(({ where }) => where))], 5)}.`,
    remedy: 'Move each to qemu:///system, as the guide to monitoring describes, or accept this.',
  }));
}
