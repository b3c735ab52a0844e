import type { BackupsSection } from '../../contract/backups/backupStatus.ts';
import { isChosen } from '../../contract/backups/chosenVms.ts';
import { isActive, isStuck } from '../../contract/vm/vm.ts';
import {
  type BackupRow,
  type ClusterBackups,
  isMissing,
  isUpToDate,
  selectBackups,
} from '../site/backups.ts';
import { selectClusters } from '../site/clusters.ts';
import type { HostIdentity } from '../site/hosts.ts';
import { memoize, memoizeEach } from '../site/memoize.ts';
import type { SiteState } from '../site/state.ts';
import { isUntried, responsibleInstance, selectVmRows, type VmRow, vmRowsOf } from '../site/vms.ts';
import { type ClusterVmware, selectVmware } from '../site/vmware.ts';
/**
 * | | |
 * |---|---|
 * | `backed-up` | it has a recent restore point |
 * | `failing` | its points are late or damaged, which its host reports |
 * | `waiting` | a job has chosen it, and no point is known yet |
 * | `passed-over` | a job has chosen it, and no host can take it |
 * | `no-job` | no job has chosen it |
 * | `excluded` | a job for all VMs leaves it out |
 * | `unknown` | its host does not report, which is a problem itself |
 */
export type Coverage =
  | 'backed-up'
  | 'failing'
  | 'waiting'
  | 'passed-over'
  | 'no-job'
  | 'excluded'
  | 'unknown';

/** A VM of any platform. */
export interface SiteVm {
  uuid: string;
  name: string;
  /** The Linux host that has it, or that looks after its VMware host. */
  reporter: string;
  /** Undefined if that is not known: it may well run. */
  isRunning: boolean | undefined;
  /** True if it runs, or would but for a fault. False if an admin has stopped or paused it. */
  isWanted: boolean;
  /** Only for an active VM on KVM, in a cluster of several hosts. False before its first trial. */
  isProtected?: boolean;
  coverage: Coverage;
  /** For `passed-over`. */
  why?: string | undefined;
}

/** `on`: the hosts that have it and report now. */
type Found = Omit<SiteVm, 'coverage'> & { on: readonly HostIdentity[] };

/** By cluster key, and under '' for hosts without a cluster: each VM that exists, once. */
export const selectSiteVms = memoize(
  [
    selectClusters,
    selectVmRows,
    selectVmware,
    selectBackups,
    (state: SiteState) => state.sections.backups,
  ] as const,
  (clusters, rows, vmware, backups, sections): Record<string, SiteVm[]> => {
    const inputs = [...clusters, { key: '', view: { members: [] } }].map(
      ({ key, view }): [string, Parameters<typeof vmsOfCluster>] => [
        key,
        [vmRowsOf(rows, key || null), view.members.length > 1, vmware[key], backups[key], sections],
      ],
    );
    return Object.fromEntries(vmsOfEach(new Map(inputs)));
  },
);

const vmsOfEach = memoizeEach(vmsOfCluster);

function vmsOfCluster(
  rows: readonly VmRow[],
  hasOtherHosts: boolean,
  vmware: ClusterVmware | undefined,
  backups: ClusterBackups | undefined,
  sections: Record<string, BackupsSection>,
): SiteVm[] {
  const found = new Map(rows.map((row) => [row.uuid, onKvm(row, hasOtherHosts)]));
  for (const vm of onVmware(vmware))
    if (!found.has(vm.uuid) || (vm.isWanted && found.get(vm.uuid)?.isRunning !== true))
      found.set(vm.uuid, vm);
  const cover = coverageBy(backups, sections);
  return [...found.values()].map(({ on, ...vm }) => Object.assign(vm, cover(vm, on)));
}

function onKvm(row: VmRow, hasOtherHosts: boolean): Found {
  const { uuid, name, state, live, left, instances } = row;
  const { host, vm } = responsibleInstance(row);
  const isKnown = live && state !== 'unknown';
  return {
    uuid,
    name,
    reporter: (left?.holder ?? host).name,
    isRunning: isKnown ? state === 'running' : undefined,
    isWanted: state === 'running' || state === 'crashed' || (vm.pause !== undefined && isStuck(vm.pause)),
    ...(hasOtherHosts && isActive(state) ? { isProtected: row.protected && !isUntried(row) } : {}),
    on: instances.map((one) => one.host).filter(({ freshness }) => freshness === 'live'),
  };
}

/** A VM that is halted by a question, or has lost its storage, is on and does not run. An invalid one has a finding. */
function onVmware(site: ClusterVmware | undefined): Found[] {
  if (site === undefined) return [];
  const { keeper, from, vms } = site;
  return vms
    .filter(({ valid }) => valid)
    .map(({ uuid, vmx, name, power, needs, findings, host }) => {
      const isHalted =
        findings.some(({ id }) => id === 'vmware-vm-asks') ||
        host.state?.datastores.some(({ id, accessible }) => !accessible && needs?.datastores.includes(id));
      return {
        uuid: uuid || vmx,
        name,
        reporter: (keeper ?? from).name,
        on: keeper === null ? [] : [keeper],
        isRunning: host.live ? power === 'on' && !isHalted : undefined,
        isWanted: host.live && power === 'on',
      };
    });
}

function coverageBy(backups: ClusterBackups | undefined, sections: Record<string, BackupsSection>) {
  const jobs = (backups?.settings.jobs ?? []).filter(({ from }) => from === undefined);
  const rows = new Map<string, BackupRow[]>();
  for (const row of backups?.rows ?? [])
    if (row.host.freshness === 'live') rows.set(row.uuid, [...(rows.get(row.uuid) ?? []), row]);
  return (vm: { uuid: string; name: string }, on: Found['on']): Pick<SiteVm, 'coverage' | 'why'> => {
    if (backups === undefined || on.length === 0) return { coverage: 'unknown' };
    if (!jobs.some(({ vms }) => isChosen(vms, vm)))
      return { coverage: jobs.some(({ vms }) => vms.kind === 'all') ? 'excluded' : 'no-job' };
    const own = rows.get(vm.uuid) ?? [];
    if (own.some(isUpToDate)) return { coverage: 'backed-up' };
    if (own.some((row) => isMissing(row) || row.damage !== undefined)) return { coverage: 'failing' };
    const reasons = on.map(({ id }) => sections[id]?.passedOver?.[vm.uuid]);
    return own.length > 0 || reasons.includes(undefined)
      ? { coverage: 'waiting' }
      : { coverage: 'passed-over', why: reasons[0] };
  };
}
