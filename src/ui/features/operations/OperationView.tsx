import { Button, ExpandableSection } from '@patternfly/react-core';
import type { ReactNode } from 'react';
import type { Operation } from '../../../contract/console-api/operation.ts';
import { type Finding, severityRank } from '../../../contract/finding.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { FindingList } from '../../components/findings/FindingLine.tsx';
import { mergeHosts } from '../../components/findings/mergeHosts.ts';
import { formatSpan } from '../../components/format.ts';
import { Status } from '../../components/status/Status.tsx';
import { useNow } from '../../components/time/clock.ts';
import { useAction } from '../../components/useAction.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { HostProgressCard } from './HostProgressCard.tsx';
import { isEnded, isPlanning, operationTone, overallProgress, progressByHost } from './progress.ts';
import { texts } from './texts.ts';

interface OperationViewProps {
  operation: Operation;
  /** True if the findings are shown elsewhere. */
  hideFindings?: boolean;
  /** What to do about the error, shown right below it. */
  next?: ReactNode;
}

/**
 * An operation in full: its progress on each host, what failed and why. The admin can cancel it while it
 * runs.
 */
export function OperationView({ operation, hideFindings = false, next }: OperationViewProps) {
  const sorted = operation.findings.toSorted(worstFirst);
  const findings = mergeHosts(sorted.filter(({ severity }) => severity !== 'ok'));
  const fine = sorted.filter(({ severity }) => severity === 'ok');
  return (
    <div className="mm-stack">
      <OperationHead operation={operation} />
      {operation.error === undefined ? null : <ErrorNotice error={operation.error} />}
      {next}
      {hideFindings || findings.length === 0 ? null : <FindingList findings={findings} />}
      <div className="mm-host-cards">
        {progressByHost(operation.steps).map((progress) => (
          <HostProgressCard
            key={progress.host ?? ''}
            progress={progress}
            ended={isEnded(operation)}
            planning={isPlanning(operation)}
            shownError={operation.error?.message}
          />
        ))}
      </div>
      {hideFindings || fine.length === 0 ? null : (
        <ExpandableSection toggleText={texts.passed(fine.length)}>
          <FindingList findings={fine} />
        </ExpandableSection>
      )}
    </div>
  );
}

function worstFirst(a: Finding, b: Finding): number {
  return (
    severityRank[a.severity] - severityRank[b.severity] ||
    (a.host ?? '').localeCompare(b.host ?? '', 'en', { numeric: true })
  );
}

function OperationHead({ operation }: { operation: Operation }) {
  const call = useCall();
  const now = useNow();
  const cancel = useAction(() => call('operations.cancel', { operationId: operation.id }));
  const { settled, total } = overallProgress(operation);
  const span = formatSpan((operation.endedAt ?? now) - operation.startedAt);
  return (
    <>
      <div className="mm-operation-head" role="status">
        <Status tone={operationTone[operation.state]}>{texts.states[operation.state]}</Status>
        <span className="mm-dim">
          {[
            ...(total === 0 ? [] : [texts.settled(settled, total)]),
            isEnded(operation) ? texts.took(span) : texts.soFar(span),
          ].join(', ')}
        </span>
        {/* The stop of a site cannot be called off. */}
        {isEnded(operation) || operation.kind === 'site-stop' ? null : (
          <Button
            variant="secondary"
            size="sm"
            isDisabled={operation.state === 'cancelling' || cancel.pending}
            onClick={() => void cancel.run()}
          >
            {operation.state === 'cancelling' ? texts.states.cancelling : texts.cancel}
          </Button>
        )}
      </div>
      {cancel.error === null ? null : <ErrorNotice error={cancel.error} />}
    </>
  );
}
