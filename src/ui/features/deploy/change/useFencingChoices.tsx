import { type ReactNode, useState } from 'react';
import { useStore } from 'zustand';
import type { ClusterChange } from '../../../../contract/deployment/change.ts';
import type { DeploymentSpec } from '../../../../contract/deployment/deployment.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { DeployContext } from '../DeployContext.tsx';
import { commonWatchdogs } from '../defaults/withDefaults.ts';
import { createDeployStore } from '../draft/deployStore.ts';
import { FencingFields } from '../steps/FencingStep.tsx';
import { texts } from '../texts/index.ts';
import { fencingChange, fencingDraft, type NamedHost } from './changeDraft.ts';

const words = texts.change;

const noStorage = { getItem: () => null, setItem: () => undefined, removeItem: () => undefined };

/**
 * The wizard's fields for the witness and the fencing, with a draft of their own. They begin again when the
 * hosts change. `change` is null while they are being read, or if one is wrong.
 */
export function useFencingChoices(
  spec: DeploymentSpec,
  hosts: readonly NamedHost[],
  { isShown, showsProblems }: { isShown: boolean; showsProblems: boolean },
): { fields: ReactNode; change: Pick<ClusterChange, 'witness' | 'fencing'> | null } {
  const call = useCall();
  const [store] = useState(() => createDeployStore(noStorage));
  const state = useStore(store);
  const hostIds = hosts.map(({ hostId }) => hostId);
  const about = JSON.stringify([isShown, hostIds]);
  const read = async () => {
    const { fencing } = spec;
    const facts = (await call('deploy.facts', { hostIds })).hosts;
    const hostId = facts[0]?.hostId;
    const agent =
      fencing.method === 'agent' && hostId !== undefined
        ? await call('deploy.fenceAgent', { hostId, agent: fencing.agent })
        : null;
    const draft = fencingDraft(spec, hosts, commonWatchdogs(facts)[0]);
    store.setState({ draft, agent, facts: Object.fromEntries(facts.map((one) => [one.hostId, one])) });
    return { draft, about };
  };
  const { answer: first, error, again } = useAnswer(() => (isShown ? read() : undefined), about);
  if (!isShown) return { fields: null, change: {} };
  if (error !== null)
    return { fields: <ErrorNotice error={error} retry={{ label: words.again, run: again }} />, change: null };
  if (first?.about !== about) return { fields: <p role="status">{words.reading}</p>, change: null };
  // The admin may still be typing the name of a new host.
  const nodeNames = Object.fromEntries(hosts.map(({ hostId, nodeName }) => [hostId, nodeName]));
  const { change, problems } = fencingChange(
    { ...first.draft, nodeNames },
    { ...state, draft: { ...state.draft, nodeNames } },
  );
  const fields = (
    <DeployContext value={store}>
      <FencingFields problems={showsProblems ? problems : {}} />
      {spec.fencing.method === 'agent' ? <p className="mm-dim">{words.keptSecrets}</p> : null}
    </DeployContext>
  );
  return { fields, change };
}
