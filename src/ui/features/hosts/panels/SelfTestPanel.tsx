import { Button } from '@patternfly/react-core';
import type { Finding } from '../../../../contract/finding.ts';
import {
  reportText,
  type SelfTestReport,
  stepTitle,
  verdictOf,
} from '../../../../contract/host-api/selfTest.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { CopyButton } from '../../../components/CopyButton.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';

const words = texts.selfTest;
const tones = { passed: 'ok', failed: 'error', skipped: 'off' } as const;

/** Empty for a host that has no self-test. */
export function SelfTestPanel({ host }: { host: HostIdentity }) {
  const call = useCall();
  const state = useConsole((all) => all.sections.system[host.id]?.selfTest);
  const problems = useConsole((all) => all.sections.system[host.id]?.problems);
  const isLive = host.freshness === 'live';
  const step = isLive ? state?.step : undefined;
  const action = step === undefined ? 'start' : 'cancel';
  const { run, pending, error } = useAction(() => call('hosts.selfTest', { hostId: host.id, action }));
  if (state === undefined) return null;
  const { report, interrupted } = state;
  return (
    <Panel
      title={words.title}
      summary={report === undefined ? words.never : <Age at={report.at} prefix={words[verdictOf(report)]} />}
      actions={
        <Button
          variant="secondary"
          size="sm"
          isDisabled={pending || !isLive}
          isLoading={pending}
          onClick={() => void run()}
        >
          {words[action]}
        </Button>
      }
    >
      <div className="mm-stack">
        {error === null ? null : <ErrorNotice error={error} />}
        <p className="mm-dim">{words.purpose}</p>
        {interrupted === undefined ? null : <Status tone="info">{interrupted}</Status>}
        {step === undefined ? (
          report && <Report report={report} problems={problems ?? []} />
        ) : (
          <Status tone="working">{words.running(stepTitle(step))}</Status>
        )}
      </div>
    </Panel>
  );
}

/** The report leaves out names and addresses, so the cause of a failed step comes from the host's problem about it. */
function Report({ report, problems }: { report: SelfTestReport; problems: readonly Finding[] }) {
  const namedCause = (step: string) =>
    problems.find(({ id, subject }) => id === 'self-test-failed' && subject === step)?.cause;
  return (
    <>
      <ul>
        {report.steps.map(({ step, outcome, cause }) => (
          <li key={step}>
            <Status tone={tones[outcome]}>{`${stepTitle(step)}: ${words[outcome]}`}</Status>
            {outcome === 'passed' ? null : (
              <div className="mm-indent">
                {(outcome === 'failed' ? namedCause(step) : undefined) ?? cause}
              </div>
            )}
          </li>
        ))}
      </ul>
      <div>
        <CopyButton text={reportText(report)} label={words.copy} />
      </div>
    </>
  );
}
