import type { Fencing } from '../../../contract/cluster/clusterState.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { PolicySection } from '../../../contract/host-api/hostState.ts';
import { noVmware } from '../../../contract/vmware/vmwareSettings.ts';
import { policyProblems } from '../../../planner/rules/policyProblems.ts';
import { readUpdate } from '../../actions/update/record.ts';
import { agentProblems } from '../../agent/health/agentProblems.ts';
import { viewNotifications } from '../../cluster/notify/settings.ts';
import { acknowledgedProblems, readAcknowledged } from '../../cluster/policy/acknowledged.ts';
import { fencingNeverTestedWarning } from '../../cluster/policy/fencingWarning.ts';
import { fencedSince, readFenceTested, readMaintenance } from '../../cluster/policy/notes.ts';
import { readPolicyInForce } from '../../cluster/policy/policy.ts';
import { timeoutProblems } from '../../cluster/policy/timeouts.ts';
import { upsSetting } from '../../cluster/policy/ups.ts';
import { readStopTimes } from '../../cluster/run-files/stopTimes.ts';
import { vmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { alarmedHosts } from '../../failover/shared/alarm.ts';
import { configIfGood, type Host } from '../../host.ts';
import { isAgentDown } from '../../vmware/agentDown.ts';

/**
 * `nameOf` returns the name of a VM by UUID, or the UUID if this host does not know the VM. Rejects with
 * `unreachable` while the cluster engine is down.
 */
export async function readPolicySection(
  host: Host,
  nameOf: (uuid: string) => string,
): Promise<PolicySection> {
  if ((await configIfGood(host)) === undefined) return { policy: null, maintenance: {}, problems: [] };
  const [{ found, problems }, maintenance, fenceTested, state, notifications, acknowledged] =
    await Promise.all([
      readPolicyInForce(host),
      readMaintenance(host),
      readFenceTested(host),
      host.engine.state(),
      viewNotifications(host),
      readAcknowledged(host),
    ]);
  const { update, problems: ofUpdate } = await readUpdate(host);
  return {
    policy: found?.policy ?? null,
    maintenance,
    ...(found === null ? {} : { editedAt: found.editedAt, editedBy: found.editedBy }),
    fenceTested,
    notifications: notifications.view,
    acknowledged,
    alarms: await readAlarms(host),
    // The Overview then asks for the time again. The policy must still be shown.
    ups: await upsSetting.read(host.engine).catch(() => undefined),
    knowsHungRules: true,
    stopTimes: await readStopTimes(host),
    update,
    problems: [
      // Not while it only restarts: a console would show that for minutes.
      ...((await isAgentDown(host, false)) ? await agentProblems(host, 1000) : []),
      ...problems,
      ...ofUpdate,
      ...notifications.problems,
      ...(await acknowledgedProblems(host)),
      ...(found === null ? [] : policyProblems(found.policy, nameOf)),
      ...testProblems(state.fencing, fenceTested),
      // An engine that is held for a pause does not tell its times.
      ...(state.isHeld === true ? [] : timeoutProblems(state.fencing.method, state.timing ?? {})),
    ],
  };
}

/** Without those of hosts that were removed. */
async function readAlarms(host: Host): Promise<string[]> {
  const alarmed = await alarmedHosts(host);
  if (alarmed.size === 0) return [];
  // The section `vmware` says why its settings cannot be read.
  const [{ members }, { hosts }] = await Promise.all([
    host.engine.state(),
    vmwareSettings.read(host.engine).catch(() => noVmware),
  ]);
  return [...members, ...hosts].map(({ name }) => name).filter((name) => alarmed.has(name));
}

/**
 * A test of another method, from before the cluster was deployed again, says nothing about the current one.
 */
function testProblems(
  { enabled, method, history }: Fencing,
  tested: PolicySection['fenceTested'],
): Finding[] {
  if (!enabled || method === 'none') return [];
  if (tested !== undefined && (tested.method ?? method) === method) return [];
  if (fencedSince({ history }, tested) !== undefined) return [];
  return [fencingNeverTestedWarning(tested === undefined ? 'never' : 'other-method')];
}
