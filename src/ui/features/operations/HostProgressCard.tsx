import { ExpandableSection, Progress, ProgressMeasureLocation } from '@patternfly/react-core';
import { useId } from 'react';
import type { OperationStep } from '../../../contract/console-api/operation.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Status, type Tone } from '../../components/status/Status.tsx';
import { type HostProgress, stepTone } from './progress.ts';
import { texts } from './texts.ts';

const words = texts.progress;

interface HostProgressCardProps {
  progress: HostProgress;
  ended: boolean;
  /** True if more steps will follow. */
  planning: boolean;
  /** Message of an error that is already shown above. */
  shownError: string | undefined;
}

export function HostProgressCard({ progress, ended, planning, shownError }: HostProgressCardProps) {
  const id = useId();
  const { host, steps, settled, running, failed } = progress;
  const name = host ?? words.cluster;
  const isDone = settled === steps.length && !planning;
  return (
    <section className="mm-host-card" aria-labelledby={id}>
      <div className="mm-host-card-head">
        <h3 id={id}>{name}</h3>
        <Status tone={cardTone(progress, isDone, ended)}>{cardWord(progress, isDone, ended)}</Status>
      </div>
      <Progress
        aria-label={words.of(name)}
        value={(settled / Math.max(1, steps.length)) * 100}
        measureLocation={ProgressMeasureLocation.none}
        size="sm"
        {...(failed.length > 0 ? { variant: 'danger' as const } : {})}
      />
      {running.map((step) => (
        <Step key={step.id} step={step} />
      ))}
      {failed.map((step) => (
        <div key={step.id}>
          <Step step={step} />
          {step.error === undefined || step.error.message === shownError ? null : (
            <ErrorNotice error={step.error} />
          )}
        </div>
      ))}
      <ExpandableSection toggleText={words.allSteps(steps.length)} isIndented>
        <ol className="mm-steps">
          {steps.map((step) => (
            <li key={step.id}>
              <Step step={step} />
            </li>
          ))}
        </ol>
      </ExpandableSection>
    </section>
  );
}

function Step({ step }: { step: OperationStep }) {
  return (
    <div className="mm-step">
      <Status tone={stepTone[step.state]}>
        {step.title} <span className="mm-dim">{texts.stepStates[step.state]}</span>
      </Status>
      {step.detail === undefined ? null : <div className="mm-step-detail">{step.detail}</div>}
    </div>
  );
}

function cardTone({ failed }: HostProgress, isDone: boolean, ended: boolean): Tone {
  if (failed.length > 0) return 'error';
  if (isDone) return 'ok';
  return ended ? 'refused' : 'working';
}

function cardWord({ failed, settled, steps }: HostProgress, isDone: boolean, ended: boolean): string {
  if (failed.length > 0) return words.failed;
  if (isDone) return words.done;
  return ended ? words.stoppedAt(settled, steps.length) : words.steps(settled, steps.length);
}
