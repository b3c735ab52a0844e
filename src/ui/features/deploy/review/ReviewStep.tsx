import { FormSelect, FormSelectOption, Spinner, Switch } from '@patternfly/react-core';
import { useId, useState } from 'react';
import type { DeploymentPlan } from '../../../../contract/deployment/deployment.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { FindingList } from '../../../components/findings/FindingLine.tsx';

import { mergeHosts } from '../../../components/findings/mergeHosts.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useOnArrival } from '../../../components/useOnArrival.ts';
import { useDeploy } from '../DeployContext.tsx';
import { StepFrame } from '../steps/StepFrame.tsx';
import { texts } from '../texts/index.ts';
import { PlanStepItem } from './PlanStepItem.tsx';
import { hostsOf, isDone, stepsByPhase } from './planView.ts';
import type { PlanRun } from './usePlan.ts';

const words = texts.review;

export function ReviewStep({ planRun }: { planRun: PlanRun }) {
  const known = useDeploy((state) => state.plan);
  const { run, isCurrent } = planRun;
  // Opening this step calculates the plan. That changes nothing on the hosts.
  useOnArrival(() => {
    if (!isCurrent) void run();
  });
  return (
    <StepFrame title={words.title} intro={words.intro}>
      {planRun.pending ? (
        <div className="mm-operation-head" role="status">
          <Spinner size="md" aria-hidden /> {words.planning}
        </div>
      ) : null}
      <ErrorNotice error={planRun.error} retry={{ label: words.planAgain, run: () => void run() }} />
      {known === null || !isCurrent ? null : <Plan plan={known.plan} />}
    </StepFrame>
  );
}

function Plan({ plan }: { plan: DeploymentPlan }) {
  const hosts = hostsOf(plan.steps);
  const open = plan.steps.filter((step) => !isDone(step));
  return (
    <>
      <Status tone="info">
        {open.length === 0
          ? words.nothingLeft
          : words.summary(open.length, hostsOf(open).length, plan.steps.length - open.length)}
      </Status>
      <Warnings plan={plan} />
      <HostSteps plan={plan} hosts={hosts} />
    </>
  );
}

function Warnings({ plan: { warnings } }: { plan: DeploymentPlan }) {
  if (warnings.length === 0) return null;
  return (
    <Panel title={words.warnings}>
      <FindingList findings={mergeHosts(warnings)} />
    </Panel>
  );
}

function HostSteps({ plan, hosts }: { plan: DeploymentPlan; hosts: string[] }) {
  const id = useId();
  const [chosen, setChosen] = useState(hosts[0] ?? '');
  const [hideDone, setHideDone] = useState(false);
  const host = hosts.includes(chosen) ? chosen : (hosts[0] ?? '');
  const groups = stepsByPhase(plan.steps, host, hideDone);
  return (
    <Panel title={words.steps}>
      <div className="mm-bar">
        <label htmlFor={id}>{words.onHost}</label>
        <div className="mm-select">
          <FormSelect id={id} value={host} onChange={(_event, value) => setChosen(value)}>
            {hosts.map((name) => (
              <FormSelectOption key={name} value={name} label={name} />
            ))}
          </FormSelect>
        </div>
        <Switch
          id={`${id}-hide`}
          label={words.hideDone}
          isChecked={hideDone}
          onChange={(_event, checked) => setHideDone(checked)}
        />
      </div>
      {groups.length === 0 ? <p className="mm-dim">{words.nothingLeftOn(host)}</p> : null}
      {groups.map(({ phase, steps }) => (
        <section key={phase}>
          <h3 className="mm-subhead">
            {words.phases[phase]} <span className="mm-dim">({steps.length})</span>
          </h3>
          <ul className="mm-plan-steps">
            {steps.map((step) => (
              <PlanStepItem key={step.id} step={step} />
            ))}
          </ul>
        </section>
      ))}
    </Panel>
  );
}
