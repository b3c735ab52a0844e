import type { Member } from '../../../contract/cluster/clusterState.ts';
import type { ConnectionState } from '../../../contract/console-api/inventory.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { texts } from './texts.ts';

const words = texts.status;

export interface HostStatus {
  tone: Tone;
  word: string;
}

const connectionTones: Record<Exclude<ConnectionState, 'online'>, Tone> = {
  disconnected: 'off',
  connecting: 'working',
  'awaiting-admin': 'waiting',
  bare: 'info',
  'version-mismatch': 'error',
  reconnecting: 'error',
  failed: 'error',
};

const pacemakerTones: Record<NonNullable<Member['pacemaker']>['state'], Tone> = {
  online: 'ok',
  offline: 'error',
  pending: 'working',
  standby: 'info',
  maintenance: 'info',
  unclean: 'error',
};

/** True if it does not answer, and the cluster has confirmed that it is off. What it last reported is over. */
export const isDown = (host: HostIdentity, member: Member | null): boolean =>
  ['reconnecting', 'failed'].includes(host.connection.state) && member?.pacemaker?.state === 'offline';

/**
 * State of a host in a few words.
 *
 * | connection       | membership          | word                     |
 * |------------------|---------------------|--------------------------|
 * | not in inventory | any                 | Not in Minime            |
 * | lost             | confirmed off       | Down                     |
 * | not online       | any                 | the connection's         |
 * | online, no data  | any                 | Not up to date           |
 * | online           | none asked          | Online                   |
 * | online           | Corosync offline    | Not in the cluster       |
 * | online           | Pacemaker is silent | Pacemaker not responding |
 * | online           | Corosync online     | Pacemaker's              |
 */
export function hostStatus(host: HostIdentity | null, member: Member | null): HostStatus {
  if (host === null) return { tone: 'unknown', word: words.notInMinime };
  const { state } = host.connection;
  if (isDown(host, member)) return { tone: 'error', word: words.down };
  if (state !== 'online') return { tone: connectionTones[state], word: words.connection[state] };
  if (host.freshness !== 'live') return { tone: 'unknown', word: words.notUpToDate };
  if (member === null) return { tone: 'ok', word: words.online };
  if (!member.online) return { tone: 'error', word: words.notInCluster };
  if (member.pacemaker === undefined) return { tone: 'warning', word: words.pacemakerSilent };
  const { state: mode } = member.pacemaker;
  return { tone: pacemakerTones[mode], word: words.pacemaker[mode] };
}
