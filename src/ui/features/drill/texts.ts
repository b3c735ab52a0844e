import { count } from '../../../util/words.ts';

export const texts = {
  title: (cluster: string) => `Fire drill of ${cluster}`,
  notManaged: 'This cluster was not deployed by Minime',
  notManagedHint: 'Minime runs fire drills only in clusters that it deployed.',
  noQuorum: 'No host with quorum is connected',
  noQuorumHint: 'A drill needs a working cluster. Connect to a host in the part that has quorum.',
  choice: 'Host that fails',
  host: 'Host',
  option: (host: string, vms: number) => `${host} (${count(vms, 'running VM')})`,
  offline: (host: string) => `${host} (offline)`,
  dryRun: 'Dry run',
  real: 'Real drill…',
  difference:
    'A dry run does everything a real failover does except fence the host and start VMs. Nothing changes. A real drill fences the host, and its VMs restart on the others.',
  underWay:
    'Asking the hosts, reading the quorum disk, and checking each VM on the host that would start it…',
  /** What differs for an ESXi host. */
  esxi: {
    none: 'A drill needs a protected VMware host that answers. Choose "Protect…" on the screen Hosts.',
    difference: (hasBoard: boolean) =>
      `A dry run plans the failover and changes nothing. A real drill cuts the power of the host through its management board${hasBoard ? '' : ', which you have not entered yet'}.`,
    underWay: 'Planning the failover…',
    took: (host: string) =>
      `${host} compared the VMware hosts, and asked the management board if there is one.`,
    reset: (host: string) => `The power of ${host} is cut at once. It stays off until you switch it on.`,
    then: 'A dry run comes first. If it fails, the drill does not start. VMs stay where they were started. Those that fail over to KVM lose what they wrote after their last restore point.',
  },
  /** Before a host is fenced for a drill. */
  confirm: {
    title: (host: string) => `Fail ${host} for real?`,
    expected: 'the name of the host',
    action: (host: string) => `Fence ${host}`,
    real: 'This is not a simulation.',
    reset: (host: string) => `${host} is reset at once, without a shutdown.`,
    vms: (vms: number) =>
      vms === 0
        ? 'No VMs run on it.'
        : `${count(vms, 'running VM')} on it will go down as in a power failure, and start again on the other hosts. One that starts from a replica loses its last writes.`,
    then: 'A dry run comes first. If it fails, the drill does not start. The record in the history is marked as a drill and compared with the dry run. VMs stay where they were started until you move them home.',
  },
  /** What a dry run found. */
  result: {
    title: (host: string) => `If ${host} failed now`,
    problems: 'Its failover would have problems',
    someDown: (down: number, all: number) => `${down} of ${count(all, 'VM')} would stay down`,
    noVms: 'No running VMs',
    allRestart: (vms: number) => `${count(vms, 'VM')} would restart`,
    firstStart: 'First start',
    afterFailure: (time: string) => `about ${time} after the failure`,
    lastRuns: 'Last VM running',
    none: 'none',
    after: (time: string) => `after about ${time}`,
    checked: 'Checked just now',
    took: (host: string, survey: string, disk: string, checks: string) =>
      `${host} asked the other hosts (${survey}), read the quorum disk (${disk}) and checked the VMs (${checks}).`,
    leftAlone: 'Left alone',
    notRunning: (vms: number) => `${count(vms, 'VM')} not running now`,
    vms: 'Its virtual machines',
    table: (host: string) => `VMs of ${host} in the dry run`,
    columns: { vm: 'VM', on: 'Would run on', after: 'After', checked: 'Checked' },
    nowhere: 'nowhere',
  },
  /** A VM in a dry run. `host` is undefined if it is not known. */
  vm: {
    notChecked: (host: string | undefined) => `${host ?? 'Its host'} did not check it`,
    canStart: (host: string | undefined) => `Can start on ${host ?? 'its host'}`,
    wouldFail: (host: string | undefined) => `Would fail to start on ${host ?? 'its host'}`,
    runsElsewhere: (host: string | undefined) =>
      `Already runs on ${host ?? 'another host'}, so it would be left alone`,
    staysDown: 'Would stay down',
    refused: 'Would be refused',
  },
};
