import { useMemo } from 'react';
import { useStore } from 'zustand';
import type { Policy } from '../../../contract/cluster/policy.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { type PolicyInForce, selectPolicies } from '../../store/selectors/policy.ts';
import type { Change } from './model/change.ts';
import { type Draft, emptyDraft, isEdited, policyOf } from './model/draft.ts';
import { usePriorityStore } from './PrioritiesContext.tsx';
import { type ClusterPriorities, type DraftActions, draftActions, untouched } from './priorityStore.ts';

/** The policy of a cluster as it is, and as the draft would change it. */
export interface Priorities {
  inForce: PolicyInForce;
  /** Equals the policy in force if nothing is changed. */
  draft: Draft;
  policy: Policy;
  edited: boolean;
  /** True if another admin has applied a later revision than the one that the draft is based on. */
  outdated: boolean;
  state: ClusterPriorities;
  actions: Omit<DraftActions, 'change'> & { change: (change: Change) => string | null };
}

/** Null if no host of the cluster has reported its policy. */
export function usePriorities(cluster: Cluster): Priorities | null {
  const store = usePriorityStore();
  const told = useConsole((state) => selectPolicies(state)[cluster.key]);
  const state = useStore(store, ({ clusters }) => clusters[cluster.key] ?? untouched);
  const inForce = useMemo(() => latest(told, state.applied), [told, state.applied]);
  return useMemo(() => {
    if (inForce === null) return null;
    const edited = state.draft !== null && isEdited(state.draft);
    // A draft in which everything was undone serves only to redo changes, which requires the same base.
    const usable = state.draft !== null && (edited || state.draft.base.revision === inForce.policy.revision);
    const draft = usable && state.draft !== null ? state.draft : emptyDraft(inForce.policy);
    const actions = draftActions(store, cluster.key);
    return {
      inForce,
      draft,
      policy: policyOf(draft),
      edited,
      outdated: edited && draft.base.revision < inForce.policy.revision,
      state,
      actions: { ...actions, change: (change: Change) => actions.change(change, inForce.policy) },
    };
  }, [store, cluster.key, inForce, state]);
}

/** A policy that this console applied counts as in force before the hosts report it. */
function latest(told: PolicyInForce | undefined, applied: Policy | null): PolicyInForce | null {
  if (told === undefined) return null;
  if (applied === null || applied.revision <= told.policy.revision) return told;
  return { ...told, policy: applied, initial: false };
}
