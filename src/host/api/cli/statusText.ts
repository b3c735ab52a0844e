import type { ClusterSection } from '../../../contract/cluster/clusterState.ts';
import { titleWithHost } from '../../../health/problems/titles.ts';
import { count } from '../../../util/words.ts';
import type { Judged } from '../../agent/health/readHealth.ts';
import { vmsOfSelf } from '../monitoring/observed.ts';
/** A short summary for people. Programs use --json. */
export function statusText(judged: Judged): string {
  const { status, problems, acknowledged } = judged;
  const { system, cluster } = status.sections;
  const vms = vmsOfSelf(judged);
  const running = vms.filter(({ isRunning }) => isRunning).length;
  const unprotected = vms.filter(({ isProtected }) => isProtected === false).length;
  const backedUp = vms.filter(({ coverage }) => coverage === 'backed-up').length;
  return [
    `${system?.nodeName ?? '?'} (vmcl ${system?.vmclVersion ?? '?'})`,
    engineText(cluster),
    `${count(vms.length, 'VM')}, ${running} running, ${cluster?.alone ? '' : `${unprotected} unprotected, `}${backedUp} backed up`,
    ...problems.map((finding) => `${finding.severity}: ${titleWithHost(finding)}`),
    ...acknowledged.map((finding) => `acknowledged: ${titleWithHost(finding)}`),
  ].join('\n');
}

function engineText(cluster: ClusterSection | undefined): string {
  if (cluster === undefined || cluster.engine === 'none') return 'no cluster';
  if (cluster.alone) return 'single host';
  const { name = '?', engine, quorate, members } = cluster;
  if (cluster.pause !== undefined) return `cluster ${name}: high availability is paused`;
  const online = members.filter((member) => member.online).length;
  return `cluster ${name}: engine ${engine}, ${quorate ? 'quorate' : 'not quorate'}, ${online} of ${members.length} hosts`;
}
