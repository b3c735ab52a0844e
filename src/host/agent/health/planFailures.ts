import type { Readiness } from '../../../contract/cluster/plan.ts';
import type { HostReport } from '../../../health/judge.ts';
import { eachOf, readinessQuestion } from '../../../health/readiness/question.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import type { SiteState } from '../../../health/site/state.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import type { Host } from '../../host.ts';
/** What would happen if each host failed now. Other work runs between two plans. */
export async function planFailures(
  { clock }: Host,
  state: SiteState,
  reports: readonly HostReport[],
): Promise<SiteState['readiness']> {
  const [cluster] = selectClusters(state);
  const settings = state.sections.policy[cluster?.viewFrom.id ?? ''];
  if (cluster?.view.engine !== 'running' || settings === undefined) return {};
  const { key: id, name, view } = cluster;
  const hosts = reports.map((report) => ({
    name: report.host,
    view: 'status' in report ? report.status : null,
    online: 'status' in report,
    member: view.members.some((one) => one.name === report.host && one.online),
  }));
  const { inputs, of, toKvm } = readinessQuestion(
    {
      id,
      name,
      hosts,
      cluster: view,
      policy: settings.policy,
      maintenance: new Set(Object.keys(settings.maintenance)),
    },
    state.sections.vmware[selectVmware(state)[id]?.keeper?.id ?? ''],
  );
  const plans: Readiness[] = [];
  for (const { host, plan } of eachOf(inputs)) {
    if (!of.has(host)) continue;
    plans.push({ host, plan: { ...plan, vms: plan.vms.filter(({ outcome }) => outcome !== 'start') } });
    await clock.sleep(0);
  }
  return { [id]: { clusterId: id, at: clock.now(), hosts: plans, problems: [], toKvm } };
}
