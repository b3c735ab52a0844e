import type { HostStatus, SectionName } from '../../../contract/host-api/hostState.ts';
import type { SiteVm } from '../../../health/coverage/siteVms.ts';
import type { Judged } from '../../agent/health/readHealth.ts';

/** Those that have a series of `minime_section_up`. */
export const monitoredSections = [
  'system',
  'vms',
  'cluster',
  'quorumDisks',
  'policy',
  'failover',
  'backups',
  'vmware',
] as const satisfies readonly SectionName[];

/** False on a host that is alone: it has no quorum, and no other host that could protect its VMs. */
export const hasOtherHosts = ({ sections }: HostStatus): boolean =>
  (sections.cluster?.members.length ?? 0) > 1;

/** Those that this host reports on, so that a sum over all hosts counts each VM once. */
export const vmsOfSelf = ({ vms, self }: Judged): SiteVm[] => vms.filter(({ reporter }) => reporter === self);

/** Leaves out VMs whose state is unknown: they may well be running. */
export const observedVms = (judged: Judged): SiteVm[] =>
  vmsOfSelf(judged).filter(({ isRunning }) => isRunning !== undefined);
