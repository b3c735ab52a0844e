import type { ClusterSection } from '../contract/cluster/clusterState.ts';
import type { Heartbeat } from '../contract/cluster/heartbeats.ts';
import type { Finding } from '../contract/finding.ts';

const RISK = 'A failover then relies on the fencing alone, or waits for an admin.';

/** Whether one host hears every host on the shared storage, itself included. One folder is enough for a failover. Pure. */
export function judgeHeartbeats(
  host: string,
  cluster: Pick<ClusterSection, 'alone' | 'heartbeats' | 'sharesNothing'> | undefined,
  names: readonly string[],
): Finding[] {
  if (cluster === undefined || cluster.alone === true || cluster.sharesNothing === true) return [];
  if (cluster.heartbeats === undefined) {
    return [
      {
        id: 'storage-heartbeat-unheard',
        severity: 'warning',
        title: `The heartbeats on the storage were not checked on ${host}.`,
        host,
        cause: 'Its host program is too old to report them.',
        remedy: 'Update the host program on the Overview.',
      },
    ];
  }
  const onStorage = cluster.heartbeats.filter(({ via }) => via === 'storage');
  if (onStorage.length === 0) {
    return [
      {
        id: 'storage-heartbeat-off',
        severity: 'error',
        title: `${host} has no heartbeat on the shared storage.`,
        host,
        cause: `minime-heartbeat.service does not run, or knows no shared folder. ${RISK}`,
        remedy: 'See journalctl --unit minime-heartbeat there, then deploy again.',
      },
    ];
  }
  const places = [...new Set(onStorage.map(({ place }) => place))];
  const problems = names.flatMap((name) => {
    const silent = places
      .map(
        (place): Heartbeat =>
          onStorage.find((one) => one.host === name && one.place === place) ?? {
            host: name,
            via: 'storage',
            place,
            state: 'missing',
          },
      )
      .filter(({ state }) => state !== 'beating');
    return silent.map((beat) => unheard(host, beat, silent.length === places.length));
  });
  return problems.length > 0
    ? problems
    : [
        {
          id: 'storage-heartbeat',
          severity: 'ok',
          title: `${host} hears the heartbeat of every host on the storage.`,
          host,
        },
      ];
}

function unheard(
  host: string,
  { host: name, place, state, cause }: Heartbeat,
  isEverywhere: boolean,
): Finding {
  const whose = name === host ? 'its own heartbeat' : `the heartbeat of ${name}`;
  const why = cause ?? (state === 'stopped' ? 'It has stopped.' : 'There is none with a valid signature.');
  return {
    id: 'storage-heartbeat-unheard',
    severity: isEverywhere ? 'error' : 'warning',
    title: `${host} does not hear ${whose} in ${place}.`,
    host,
    subject: name,
    cause: isEverywhere ? `${why} ${RISK}` : why,
    remedy: why.includes('Permission denied')
      ? 'Let root read and write there: export NFS with no_root_squash. With SELinux, deploy again.'
      : `Check that all hosts have the same storage mounted there, and see journalctl --unit minime-heartbeat on ${name}.`,
  };
}
