import { isOpenRun } from '../../../src/contract/cluster/update.ts';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import type { ErrorInfo } from '../../../src/contract/errors.ts';

/* These functions decide whether the witness may be away now. They are pure. */

export type Reports = Pick<HostView['sections'], 'cluster' | 'policy'>;

const voteNeeded = (cause: string, remedy: string): ErrorInfo => ({
  kind: 'conflict',
  message: 'The witness can be updated only while both hosts are up and in service.',
  cause,
  remedy,
});

/** The witness gives no vote meanwhile, so the cluster needs those of both hosts. `reports`: of the connected hosts. */
export function obstacleOfHosts(
  members: readonly string[],
  reports: ReadonlyMap<string, Reports>,
): ErrorInfo | undefined {
  for (const name of members) {
    const { cluster, policy } = reports.get(name) ?? {};
    if (cluster === undefined || policy === undefined)
      return voteNeeded(`${name} is not connected.`, 'Connect to it, then try again.');
    if (policy.update !== undefined && isOpenRun(policy.update))
      return voteNeeded('An update of the hosts is open.', 'Let it end or close it, then try again.');
    if (cluster.pause !== undefined)
      return voteNeeded('High availability is paused.', 'Resume it, then try again.');
    const isMember = (other: string): boolean =>
      cluster.members.some((one) => one.name === other && one.online);
    if (
      cluster.engine !== 'running' ||
      !cluster.quorate ||
      cluster.leaving !== undefined ||
      !members.every(isMember)
    )
      return voteNeeded(
        `${name} does not see both hosts as members.`,
        'Bring both hosts up, then try again.',
      );
    // A host in maintenance may be rebooted at any moment.
    if (policy.maintenance[name] !== undefined)
      return voteNeeded(`${name} is in maintenance.`, 'End its maintenance, then try again.');
  }
  return undefined;
}

export interface Client {
  cluster: string;
  /** True if this host sees all hosts of its cluster, and so has quorum without the witness. */
  seesAll: boolean;
}

/** Reads the output of `corosync-qnetd-tool -l`. A host whose lists are missing counts as alone. */
export const clientsIn = (listing: string): Client[] =>
  listing.split(/^(?=Cluster ")/m).flatMap((part) => {
    const [head = '', ...nodes] = part.split(/^\s+Node ID \d+:$/m);
    return nodes.map((node) => {
      const sizeOf = (list: string): number | undefined =>
        new RegExp(`${list} node list:[ \\t]+(\\d.*)`).exec(node)?.[1]?.split(',').length;
      return {
        cluster: /^Cluster "(.{0,200})":/.exec(head)?.[1] ?? '',
        seesAll: (sizeOf('Membership') ?? 0) >= (sizeOf('Configured') ?? Number.POSITIVE_INFINITY),
      };
    });
  });

/** By the names of their processes. An update would interrupt them, and no preview can say what depends on them. */
const otherWork: readonly (readonly [RegExp, string])[] = [
  [/^(qemu-system.*|qemu-kvm|kvm|vmware-vmx|VBoxHeadless)$/, 'runs VMs'],
  [/^corosync$/, 'is a member of a cluster'],
  [/^(nfsd|ganesha\.nfsd)$/, 'is an NFS server'],
  [/^(iscsi_np|tgtd|iscsi-scstd)$/, 'is an iSCSI target'],
  [/^(glusterfsd|ceph-osd|ceph-mon)$/, 'serves shared storage'],
];

/** Judges by what the witness itself knows, which includes clusters that are not in this console. */
export function obstacleOfWitness(
  address: string,
  { clients, processes }: { clients: readonly Client[]; processes: readonly string[] },
): ErrorInfo | undefined {
  const needy = clients.find(({ seesAll }) => !seesAll);
  if (needy !== undefined)
    return {
      kind: 'conflict',
      message: `The cluster ${needy.cluster} needs the vote of ${address} now.`,
      cause: 'One of its hosts does not see all others.',
      remedy: `Bring all hosts of ${needy.cluster} up, then try again.`,
    };
  const [, work] = otherWork.find(([name]) => processes.some((process) => name.test(process))) ?? [];
  if (work === undefined) return undefined;
  return {
    kind: 'conflict',
    message: `Minime does not update ${address}, because it also ${work}.`,
    cause: 'An update or a reboot would interrupt that, and could stop VMs.',
    remedy:
      'Update it by hand while both hosts are up. If the hosts use its storage, shut the site down first.',
  };
}
