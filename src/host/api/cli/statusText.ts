import type { HostStatus } from '../../../contract/host-api/hostState.ts';
import { countedVms } from '../monitoring/observed.ts';
import { problemsOf } from '../status.ts';

/** A short summary for people. Programs use --json. */
export function statusText(status: HostStatus): string {
  const { system, cluster } = status.sections;
  const vms = countedVms(status);
  const engine =
    cluster === undefined || cluster.engine === 'none'
      ? 'no cluster'
      : `cluster ${cluster.name ?? '?'}: engine ${cluster.engine}, ${cluster.quorate ? 'quorate' : 'not quorate'}, ` +
        `${cluster.members.filter(({ online }) => online).length} of ${cluster.members.length} hosts`;
  const running = vms.filter(({ state }) => state === 'running').length;
  const unprotected = vms.filter(({ protection }) => !protection.protected).length;
  return [
    `${system?.nodeName ?? '?'} (vmcl ${system?.vmclVersion ?? '?'})`,
    engine,
    `${vms.length} VMs, ${running} running, ${unprotected} unprotected`,
    ...new Set(problemsOf(status).map(({ severity, title }) => `${severity}: ${title}`)),
  ].join('\n');
}
