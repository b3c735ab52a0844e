/** The screen around the parts of the policy. */
export const texts = {
  title: (cluster: string) => `Priorities of ${cluster}`,
  notDeployed: 'This cluster was not deployed by Minime',
  notDeployedBody:
    'Minime sets priorities only in clusters that it deployed. To use them, remove the present cluster configuration from the hosts, then deploy the cluster with Minime.',
  reading: 'Reading the policy',
  notReachable: 'No host can be reached',
  notReachableBody: 'The priorities are shown as soon as one responds.',
  notReachableAction: 'See why on its hosts',
  defaults: 'Defaults, not edited yet',
  revision: (revision: number) => `Revision ${revision}`,
  revisionBy: (revision: number, admin: string) => `Revision ${revision} by ${admin}`,
  readOnly: {
    notConnected:
      'No host is online with quorum. These are the last known priorities; you can change them once one responds.',
    noRoot: (host: string) =>
      `Minime has no root access on ${host}. Connect as root, or as a user with sudo.`,
  },
  tabs: 'Parts of the policy',
  /** Which policy the forecast is about. */
  about: {
    draft: 'With your draft:',
    current: 'With the current policy:',
    carried: (vms: string, place: string) => `With ${vms} in ${place}:`,
    carriedOut: (vms: string) => `With ${vms} in no tier:`,
  },
};
