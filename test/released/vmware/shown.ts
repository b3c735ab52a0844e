import type { HostView, Snapshot } from '../../../src/contract/console-api/consoleApi.ts';

/** What the keeper reports, once it is complete. */
export const keeperIn = ({ hosts }: Snapshot): HostView['sections'] | undefined =>
  hosts
    .map(({ sections }) => sections)
    .find(
      ({ cluster, vmware, policy, backups, history }) =>
        vmware?.keeper?.hosts.length === 2 && cluster && policy && backups?.settings && history,
    );

/** The part of it that comes from stored files. */
export const shownBy = ({ policy, backups, vmware, history }: HostView['sections']): object => ({
  notifications: policy?.notifications,
  policy: policy?.policy,
  backupSettings: backups?.settings,
  vmwareSettings: vmware?.settings,
  moves: vmware?.moves,
  failovers: history?.failovers.filter(({ ofVmware }) => ofVmware === true),
});

/** The same for a site with replicas. */
export const localShownBy = (sections: HostView['sections']): object => ({
  ...shownBy(sections),
  replicaSettings: sections.replicas?.settings,
});
