import { witnessTimes } from '../../../../src/contract/cluster/fencingTime.ts';
import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { usesSbd } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { configurationIds } from '../cib/cib.ts';
import { bad, good } from './findings.ts';

/** Finds errors in the choices themselves, independent of the hosts. */
export function checkChoices(spec: DeploymentSpec): Finding[] {
  const names = spec.hosts.map((host) => host.nodeName.toLowerCase());
  const findings = [
    ...repeated(names).map((name) =>
      bad('duplicate-name', `Two hosts are to be called ${name}.`, {
        subject: name,
        cause: 'Corosync and Pacemaker tell hosts apart by their names.',
        remedy: 'Give each host a name of its own.',
      }),
    ),
    ...repeated(spec.hosts.map((host) => host.hostId)).map((hostId) =>
      bad('duplicate-host', 'One host was chosen twice.', {
        subject: hostId,
        cause: 'Both entries lead to the same machine of the inventory.',
        remedy: 'Take one of them out.',
      }),
    ),
    ...checkNamePairs(spec),
    ...checkLinks(spec),
    ...checkCableEnds(spec),
    ...checkQuorumDisks(spec),
    ...checkFencing(spec),
    ...checkWitness(spec),
  ];
  return findings.length > 0 ? findings : [good('choices', 'The choices fit together.')];
}

/** Finds pairs of different names that would give two elements of Pacemaker's configuration the same ID. */
function checkNamePairs(spec: DeploymentSpec): Finding[] {
  if (repeated(configurationIds(spec)).length === 0) return [];
  const pairs = spec.hosts.flatMap((one, index) =>
    spec.hosts.slice(index + 1).map((other) => ({ one, other })),
  );
  return pairs.flatMap(({ one, other }) => {
    const [id] = repeated(configurationIds({ ...spec, hosts: [one, other] }));
    if (id === undefined || one.nodeName === other.nodeName) return [];
    return bad(
      'clashing-names',
      `The names ${one.nodeName} and ${other.nodeName} cannot be in one cluster.`,
      {
        subject: other.nodeName,
        cause: `Two parts of Pacemaker's configuration would both be called ${id}.`,
        remedy: 'Give one of these hosts another name in the cluster. Its own host name can stay.',
      },
    );
  });
}

function checkLinks(spec: DeploymentSpec): Finding[] {
  const counts = new Set(spec.hosts.map((host) => host.linkAddresses.length));
  const addresses = spec.hosts.flatMap((host) => host.linkAddresses);
  return [
    ...(counts.size > 1
      ? [
          bad('uneven-links', 'Not every host has an address on every heartbeat link.', {
            cause: 'A link connects all hosts.',
            remedy: 'Choose an address for each host on each link, or leave the link out.',
          }),
        ]
      : []),
    ...repeated(addresses).map((address) =>
      bad('duplicate-address', `The address ${address} is chosen twice.`, {
        subject: address,
        cause: 'Each heartbeat link of each host needs an address of its own.',
        remedy: 'Choose another address or leave the link out.',
      }),
    ),
    ...(spec.transport.kind !== 'knet' && Math.max(...counts) > 1
      ? [
          bad('one-link-only', 'UDP multicast and broadcast have only one heartbeat link.', {
            cause: 'Corosync supports several links with knet only.',
            remedy: 'Use knet, or choose one link.',
          }),
        ]
      : []),
  ];
}

function checkCableEnds({ serialCables = [], hosts }: DeploymentSpec): Finding[] {
  const isHost = ({ host }: { host: string }): boolean => hosts.some(({ nodeName }) => nodeName === host);
  const joinsTwo = serialCables.every((ends) => ends.every(isHost) && ends[0]?.host !== ends[1]?.host);
  if (joinsTwo && repeated(serialCables.flat().map(({ host, port }) => `${host} ${port}`)).length === 0)
    return [];
  return [
    bad('serial-cable-ends', 'The serial cables do not fit the hosts.', {
      cause: 'A cable joins two hosts of the cluster, and a port takes one cable.',
      remedy: 'Look for the cables again.',
    }),
  ];
}

function checkQuorumDisks({ quorumDisks, fencing, hosts }: DeploymentSpec): Finding[] {
  if (quorumDisks.kind !== 'device') return [];
  const poisonPills = fencing.method === 'sbd-disk' ? fencing.devices : [];
  const chosen = hosts.map((host) => quorumDisks.devices[host.nodeName]);
  return [
    ...hosts
      .filter((_, index) => chosen[index] === undefined)
      .map((host) =>
        bad('no-quorum-disk', `No quorum disk is chosen for ${host.nodeName}.`, {
          host: host.nodeName,
          cause: 'Each host has a quorum disk of its own.',
          remedy: 'Choose a device for it, or image files on shared storage.',
        }),
      ),
    ...repeated([...chosen.filter((device) => device !== undefined), ...poisonPills]).map((device) =>
      bad('device-chosen-twice', `${device} is chosen twice.`, {
        subject: device,
        cause: 'Every quorum disk and every poison-pill disk is a device of its own.',
        remedy: 'Choose different devices.',
      }),
    ),
  ];
}

function checkFencing({ fencing, hosts, witness }: DeploymentSpec): Finding[] {
  if (fencing.method !== 'sbd-watchdog' || hosts.length > 2 || witness !== undefined) return [];
  return [
    bad(
      'watchdog-needs-three',
      'Fencing by watchdog alone needs at least three hosts, or two and a witness.',
      {
        cause: 'Of two hosts that lose sight of each other neither knows that it is the one to reset itself.',
        remedy: 'Use a poison-pill disk or a fence agent, or add a host or a witness.',
      },
    ),
  ];
}

function checkWitness({ witness, hosts, fencing, sharedFolders }: DeploymentSpec): Finding[] {
  if (fencing.method === 'sbd-disk' && sharedFolders.length === 0)
    return [
      bad('choices-failed', 'A poison-pill disk needs a shared folder too.', {
        cause: 'The heartbeat there proves that a host has taken its pill.',
        remedy: 'Add one, or choose another way of fencing.',
      }),
    ];
  if (witness === undefined) return [];
  const unfit = (title: string, cause: string, remedy: string): Finding[] => [
    bad('witness-unfit', title, { subject: witness.address, cause, remedy }),
  ];
  if (hosts.length !== 2)
    return unfit(
      'A witness is only for two hosts.',
      'More hosts have a majority by themselves.',
      'Leave it out. To give a cluster with a witness a third host, use “Add a host”.',
    );
  if (
    hosts.some(
      ({ hostId, linkAddresses }) =>
        (hostId === witness.hostId && hostId !== '') || linkAddresses.includes(witness.address),
    )
  )
    return unfit(
      'The witness is one of the hosts.',
      'It would fail together with that host.',
      'Choose a third machine, which is no VM of these hosts.',
    );
  if (usesSbd(fencing) && 1000 * (fencing.watchdogS ?? 5) < witnessTimes.syncMs)
    return unfit(
      'With a witness, the watchdog timeout is at least 5 s.',
      'Hosts wait that long for its vote.',
      'Raise it.',
    );
  return [];
}

export function repeated(values: readonly string[]): string[] {
  return [...new Set(values.filter((value, index) => values.indexOf(value) !== index))];
}
