import type { Policy } from '../../../src/contract/cluster/policy.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { onlineMembers, quorateMember } from '../clusters/ask.ts';
import type { KnownCluster } from '../clusters/clusterRef.ts';
import type { Sessions } from '../sessions/sessions.ts';

/** The host that is to store this policy. One of an older release would drop the newer settings in silence. */
export function policyKeeper(
  sessions: Sessions,
  cluster: KnownCluster,
  policy: Policy,
): ReturnType<typeof quorateMember> {
  const any = quorateMember(sessions, cluster);
  const able = onlineMembers(sessions, cluster).flatMap(({ name, session }) => {
    const { policy: section, cluster: state } = session.view().sections;
    return section?.knowsHungRules === true && state?.engine === 'running' && state.quorate ? name : [];
  });
  if (able.length > 0) return quorateMember(sessions, cluster, (name) => able.includes(name));
  const hasHungRule = Object.values(policy.rules.vms).some(({ whenHung }) => whenHung !== undefined);
  if (!hasHungRule && policy.thresholds.overcommitPercent === undefined) return any;
  const what = hasHungRule ? 'a rule for guests that hang' : 'the overcommitment of memory';
  throw new MinimeError({
    kind: 'unsupported',
    message: `The hosts of ${cluster.name} cannot store ${what}.`,
    cause: 'Their host program is older than this console.',
    remedy: 'Update the host program, then apply the change again.',
  });
}
