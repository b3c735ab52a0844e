import { ExpandableSection, Spinner } from '@patternfly/react-core';
import type { FenceAgent } from '../../../../contract/deployment/deployment.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useOnArrival } from '../../../components/useOnArrival.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { useDeploy, useDeployStore } from '../DeployContext.tsx';
import { perHostParameters } from '../defaults/agentParameters.ts';
import { texts } from '../texts/index.ts';
import { AgentParameter } from './AgentParameter.tsx';

const words = texts.agent;

interface InstalledAgentProps {
  name: string;
  problems: Record<string, string>;
}

/** The parameters of an agent that all hosts have, from the agent's own metadata. */
export function InstalledAgent({ name, problems }: InstalledAgentProps) {
  const call = useCall();
  const store = useDeployStore();
  const [firstHost = ''] = useDeploy((state) => state.draft.hostIds);
  const agent = useDeploy((state) => state.agent);
  const load = useAction(async () => {
    const form = await call('deploy.fenceAgent', { hostId: firstHost, agent: name });
    store.setState((state) =>
      state.draft.agent === name
        ? { agent: form, draft: { ...state.draft, agentPerHostNames: perHostParameters(form) } }
        : {},
    );
  });
  useOnArrival(() => {
    if (agent?.name !== name) void load.run();
  });
  return (
    <>
      {load.pending ? <Spinner size="md" aria-label={words.reading} /> : null}
      <ErrorNotice error={load.error} retry={{ label: words.tryAgain, run: () => void load.run() }} />
      {agent === null || agent.name !== name ? null : <Parameters agent={agent} problems={problems} />}
    </>
  );
}

function Parameters({ agent, problems }: { agent: FenceAgent; problems: Record<string, string> }) {
  const needed = agent.parameters.filter(({ required, secret }) => required || secret);
  const more = agent.parameters.filter((parameter) => !needed.includes(parameter));
  return (
    <>
      {agent.description === '' ? null : <p className="mm-dim">{agent.description}</p>}
      {needed.map((parameter) => (
        <AgentParameter key={parameter.name} parameter={parameter} problems={problems} />
      ))}
      {more.length === 0 ? null : (
        <ExpandableSection toggleText={words.more(more.length)}>
          <div className="mm-stack">
            {more.map((parameter) => (
              <AgentParameter key={parameter.name} parameter={parameter} problems={problems} />
            ))}
          </div>
        </ExpandableSection>
      )}
    </>
  );
}
