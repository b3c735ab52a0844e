import type { HostStatus } from '../../../contract/host-api/hostState.ts';
import { problemsOf } from '../status.ts';

/** A short summary for people. Programs use --json. */
export function statusText(status: HostStatus): string {
  const { system, cluster, vms } = status.sections;
  const engine =
    cluster === undefined || cluster.engine === 'none'
      ? 'no cluster'
      : `cluster ${cluster.name ?? '?'}: engine ${cluster.engine}, ${cluster.quorate ? 'quorate' : 'not quorate'}, ` +
        `${cluster.members.filter(({ online }) => online).length} of ${cluster.members.length} hosts`;
  const running = vms?.vms.filter(({ state }) => state === 'running').length ?? 0;
  const unprotected = vms?.vms.filter(({ protection }) => !protection.protected).length ?? 0;
  return [
    `${system?.nodeName ?? '?'} (vmcl ${system?.vmclVersion ?? '?'})`,
    engine,
    `${vms?.vms.length ?? 0} VMs, ${running} running, ${unprotected} unprotected`,
    ...new Set(problemsOf(status).map(({ severity, title }) => `${severity}: ${title}`)),
  ].join('\n');
}
