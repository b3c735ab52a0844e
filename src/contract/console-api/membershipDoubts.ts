import type { Finding } from '../finding.ts';
import { listed } from '../listed.ts';
import {
  identityChanges,
  identityOf,
  isConfirmed,
  type KnownHost,
  type MemberClaim,
  memberClaims,
  namesIn,
  witnesses,
} from './membership.ts';

/** Something that contradicts a claim. `confirmable`: the admin can resolve it by confirming the host. */
export interface MembershipDoubt {
  finding: Finding;
  hostIds: string[];
  confirmable: boolean;
}

/**
 * Returns everything that contradicts the hosts' claims, worst first. While there is any, the cluster must
 * not be changed.
 */
export function membershipDoubts(hosts: readonly KnownHost[], clusterId: string): MembershipDoubt[] {
  const claims = memberClaims(hosts, clusterId);
  const name = claims.find(({ host }) => host.sections.cluster?.name !== undefined)?.host.sections.cluster;
  const cluster = name?.name ?? 'this cluster';
  return [
    ...claimedTwice(claims, cluster),
    ...claims.flatMap((claim) => [
      ...unlisted(claim, witnesses(hosts, clusterId), cluster),
      ...unproven(claim, cluster),
      ...changed(claim, cluster),
    ]),
    ...unconfirmed(claims, cluster),
    ...unidentified(claims, cluster),
  ];
}

const addressOf = ({ host }: MemberClaim): string => host.entry.address;

/**
 * Identifies a machine. It may be in the inventory under several addresses, but has the same host key at
 * each.
 */
const machineOf = ({ host }: MemberClaim): string => host.connection.hostKey ?? host.entry.id;

const MACHINE_ID = 'the machine ID';

/** Finds two machines that claim the same host name, machine ID or heartbeat address. */
function claimedTwice(claims: readonly MemberClaim[], cluster: string): MembershipDoubt[] {
  const said: [what: string, of: (claim: MemberClaim) => readonly string[]][] = [
    [`the host name`, ({ nodeName }) => [nodeName]],
    [MACHINE_ID, ({ host }) => [host.sections.system?.machineId ?? []].flat()],
    [
      'the heartbeat address',
      ({ host }) => (host.sections.cluster?.links ?? []).map(({ localAddress }) => localAddress),
    ],
  ];
  const doubts = new Map<string, MembershipDoubt>();
  const serious = claims.filter(({ isReported, host }) => isReported || host.entry.pinned !== undefined);
  for (const [what, of] of said) {
    const byValue = new Map<string, MemberClaim[]>();
    for (const claim of serious) {
      for (const value of of(claim)) byValue.set(value, [...(byValue.get(value) ?? []), claim]);
    }
    for (const [value, all] of byValue) {
      if (new Set(all.map(machineOf)).size < 2) continue;
      const hostIds = all.map(({ host }) => host.entry.id).sort();
      const key = hostIds.join();
      if (!doubts.has(key)) doubts.set(key, twice(all, { what, value, cluster, hostIds }));
    }
  }
  return [...doubts.values()];
}

function twice(
  claims: readonly MemberClaim[],
  { what, value, cluster, hostIds }: { what: string; value: string; cluster: string; hostIds: string[] },
): MembershipDoubt {
  const confirmed = claims.filter(({ host }) => host.entry.pinned !== undefined);
  const [known] = confirmed.length === 1 ? confirmed : [];
  return {
    hostIds,
    confirmable: false,
    finding: {
      id: 'member-claimed-twice',
      severity: 'error',
      subject: value,
      title: `${listed(claims.map(addressOf))} both claim ${what} ${value} in ${cluster}`,
      cause:
        known === undefined
          ? 'Only one of them can be that host; the other may be an impostor.'
          : `${addressOf(known)} was confirmed at this console before; the other may be an impostor.`,
      remedy:
        what === MACHINE_ID
          ? 'If one of them is a clone of the other, give it a machine ID of its own. Otherwise remove the impostor from Minime.'
          : 'Find out which one is the real host, and remove the other one from Minime.',
    },
  };
}

function unlisted(
  { isReported, host, nodeName }: MemberClaim,
  members: readonly KnownHost[],
  cluster: string,
): MembershipDoubt[] {
  const others = members.filter((member) => member !== host && !namesIn(member.sections).has(nodeName));
  const [witness] = others;
  if (!isReported || host.connection.state !== 'online' || witness === undefined) return [];
  const { address, id } = host.entry;
  return [
    {
      hostIds: [id],
      confirmable: false,
      finding: {
        id: 'member-unlisted',
        severity: 'error',
        host: nodeName,
        subject: address,
        title: `${address} claims to be ${nodeName} in ${cluster}, but ${witness.entry.address} does not list it`,
        cause: 'It was removed from the cluster, or it is an impostor.',
        remedy: `Remove ${address} from Minime. If you don't know why it claims this, don't trust that machine.`,
      },
    },
  ];
}

function unproven({ host, nodeName }: MemberClaim, cluster: string): MembershipDoubt[] {
  const { proof } = host.connection;
  if (proof === undefined || proof.genuine || isConfirmed(host)) return [];
  const { address, id } = host.entry;
  return [
    {
      hostIds: [id],
      confirmable: false,
      finding: {
        id: 'member-unproven',
        severity: 'error',
        host: nodeName,
        subject: address,
        title: `${address} claims to be ${nodeName} in ${cluster}, but does not have the cluster's key`,
        cause: `It could not prove to ${proof.by} that it has this key.`,
        remedy: `If ${address} is an impostor, remove it from Minime. If it is the real host, deploy the cluster again: this gives every host the same key.`,
      },
    },
  ];
}

function changed({ host, nodeName, isReported }: MemberClaim, cluster: string): MembershipDoubt[] {
  const { pinned, address, id } = host.entry;
  const identity = identityOf(host);
  if (!isReported || pinned === undefined || identity === null) return [];
  const differences = identityChanges(pinned, identity);
  if (differences.length === 0) return [];
  return [
    {
      hostIds: [id],
      confirmable: true,
      finding: {
        id: 'member-changed',
        severity: 'error',
        host: nodeName,
        subject: address,
        title: `${address} is not the host that was confirmed for ${cluster}`,
        cause: differences.join(' '),
        remedy: 'If the host was reinstalled or replaced, confirm it. Otherwise remove it from Minime.',
      },
    },
  ];
}

function unconfirmed(claims: readonly MemberClaim[], cluster: string): MembershipDoubt[] {
  const confirmed = new Set(claims.filter(({ host }) => isConfirmed(host)).map(machineOf));
  const fresh = claims.filter(
    (claim) => claim.isReported && claim.host.entry.pinned === undefined && !confirmed.has(machineOf(claim)),
  );
  if (fresh.length === 0) return [];
  const names = listed(fresh.map(({ nodeName }) => nodeName));
  return [
    {
      hostIds: fresh.map(({ host }) => host.entry.id),
      confirmable: true,
      finding: {
        id: 'member-unconfirmed',
        severity: 'warning',
        title:
          names === cluster
            ? `Confirm that ${names} is your host`
            : `Confirm that ${names} ${fresh.length === 1 ? 'belongs' : 'belong'} to ${cluster}`,
        cause: 'This console did not set these hosts up, and has only their word.',
        remedy:
          'Compare what they report with what you know of them. Until then Minime changes nothing here.',
      },
    },
  ];
}

/**
 * Hosts that Minime can log in to, that report nothing, and that only this console remembers as members. Anyone
 * can make a host say that it belongs to a cluster, and then have it say nothing more.
 */
function unidentified(claims: readonly MemberClaim[], cluster: string): MembershipDoubt[] {
  const strangers = claims.filter(({ isReported, host: { entry, connection } }) => {
    const isKnown = entry.pinned !== undefined || entry.embedded === true;
    return !isReported && !isKnown && connection.hostKey !== undefined;
  });
  if (strangers.length === 0) return [];
  const names = listed(strangers.map(({ nodeName }) => nodeName));
  return [
    {
      hostIds: strangers.map(({ host }) => host.entry.id),
      confirmable: false,
      finding: {
        id: 'member-unidentified',
        severity: 'warning',
        title: `Nothing confirms that ${names} ${strangers.length === 1 ? 'belongs' : 'belong'} to ${cluster}`,
        cause: 'This console did not deploy the cluster, and the host program there does not answer it.',
        remedy:
          'Confirm the hosts once their host program answers. If it has another version, update it with the console that deployed the cluster, or deploy the cluster again.',
      },
    },
  ];
}
