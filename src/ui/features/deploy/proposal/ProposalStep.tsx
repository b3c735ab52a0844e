import { Button, Spinner } from '@patternfly/react-core';
import { choiceWarnings } from '../../../../contract/deployment/choiceWarnings.ts';
import type { Finding } from '../../../../contract/finding.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import { mergeHosts } from '../../../components/findings/mergeHosts.ts';
import { Status } from '../../../components/status/Status.tsx';
import type { Action } from '../../../components/useAction.ts';
import { useDeploy, useDeployStore, useEditDraft } from '../DeployContext.tsx';
import { useSpec } from '../defaults/useSpec.ts';
import { touch } from '../draft/draft.ts';
import { type LineId, lineOfField } from '../draft/lineOfField.ts';
import { inputSteps, type Problems } from '../draft/toSpec.ts';
import type { Check } from '../run/useCheck.ts';
import { StepFrame } from '../steps/StepFrame.tsx';
import { texts } from '../texts/index.ts';
import { type Line, proposalLines } from './lines.ts';
import { lineOfFinding } from './placeOf.ts';

const words = texts.proposal;

interface ProposalStepProps {
  facts: Action<[]>;
  check: Check;
  problems: Problems;
}

/**
 * Everything that Minime proposes, on one page. Findings of the check appear beside the line that they
 * concern.
 */
export function ProposalStep({ facts, check, problems }: ProposalStepProps) {
  const draft = useDeploy((state) => state.draft);
  const known = useDeploy((state) => state.facts);
  const sharedFolders = useDeploy((state) => state.sharedFolders);
  const factErrors = useDeploy((state) => state.factErrors);
  const findings = useNotes(check);
  const isKnown = draft.hostIds.some((id) => known[id] !== undefined);
  const lines = proposalLines(draft, { facts: known, sharedFolders });
  const retry = { label: words.askAgain, run: () => void facts.run() };
  return (
    <StepFrame title={words.title} intro={words.intro}>
      {facts.error === null ? null : <ErrorNotice error={facts.error} retry={retry} />}
      {factErrors.map((error) => (
        <ErrorNotice key={`${error.host ?? ''}${error.message}`} error={error} retry={retry} />
      ))}
      <Verdict check={check} />
      <ShortestTimeouts check={check} />
      <ul className="mm-proposal" aria-label={words.list}>
        {lines
          .filter(({ id }) => isKnown || id === 'hosts')
          .map((line) => (
            <ProposalLine
              key={line.id}
              line={line}
              problems={problemsOf(line.id, problems)}
              findings={findings.filter((one) => lineOfFinding(one, draft.poisonPillDisks) === line.id)}
            />
          ))}
      </ul>
      {!isKnown && facts.pending ? (
        <div className="mm-operation-head">
          <Spinner size="md" aria-hidden /> {words.asking}
        </div>
      ) : null}
    </StepFrame>
  );
}

/** Takes over the timeouts that the check has found to be safe. */
function ShortestTimeouts({ check }: { check: Check }) {
  const edit = useEditDraft();
  const { tokenMs, watchdogS }: NonNullable<Finding['offers']> = Object.assign(
    {},
    ...check.findings.map(({ offers }) => offers),
  );
  if (check.isRunning || (tokenMs === undefined && watchdogS === undefined)) return null;
  const use = () =>
    edit((before) =>
      touch(
        {
          ...before,
          tokenMs: String(tokenMs ?? before.tokenMs),
          watchdogS: String(watchdogS ?? before.watchdogS),
        },
        'fencing',
      ),
    );
  return (
    <div className="mm-bar">
      <Button variant="secondary" size="sm" onClick={use}>
        {words.shortest}
      </Button>
      <span className="mm-dim">{words.shortestPrice}</span>
    </div>
  );
}

/** Warnings about the choices, and findings of the check, without duplicates. */
function useNotes({ findings }: Check): Finding[] {
  const { spec } = useSpec();
  const wrong = findings.filter(({ severity }) => severity !== 'ok');
  const warnings = spec === null ? [] : choiceWarnings(spec);
  return mergeHosts([...warnings.filter(({ id }) => !wrong.some((one) => one.id === id)), ...wrong]);
}

function problemsOf(line: LineId, problems: Problems): string[] {
  const own = inputSteps.flatMap((step) =>
    Object.entries(problems[step]).flatMap(([field, text]) =>
      lineOfField(step, field) === line ? [text] : [],
    ),
  );
  return [...new Set(own)];
}

function ProposalLine({ line, problems, findings }: { line: Line; problems: string[]; findings: Finding[] }) {
  const store = useDeployStore();
  const { title, values, reason, step } = line;
  return (
    <li className="mm-proposal-line">
      <h3>{title}</h3>
      <div className="mm-grow">
        {values.map((value) => (
          <div key={value} className="mm-proposal-value">
            {value}
          </div>
        ))}
        {reason === '' ? null : <div className="mm-dim">{reason}</div>}
        {problems.map((problem) => (
          <Status key={problem} tone="error">
            {problem}
          </Status>
        ))}
        <FindingList findings={findings} />
      </div>
      <Button
        variant="link"
        isInline
        aria-label={words.changeOf(title)}
        onClick={() => store.setState(({ draft }) => ({ step, before: draft }))}
      >
        {words.change}
      </Button>
    </li>
  );
}

/** Result of the last check, or its progress. */
function Verdict({ check: { operation, isRunning, findings, error } }: { check: Check }) {
  if (error !== null) return <ErrorNotice error={error} />;
  if (isRunning) {
    return (
      <div className="mm-operation-head" role="status">
        <Spinner size="md" aria-hidden /> {words.checking(findings.length)}
      </div>
    );
  }
  if (operation === undefined) return null;
  const errors = findings.filter(({ severity }) => severity === 'error').length;
  const warnings = findings.filter(({ severity }) => severity === 'warning').length;
  if (errors > 0) {
    return <Status tone="error">{words.errors(errors)}</Status>;
  }
  if (operation.state === 'cancelled') return <Status tone="off">{words.cancelled}</Status>;
  if (operation.error !== undefined) return <ErrorNotice error={operation.error} />;
  return warnings === 0 ? (
    <Status tone="ok">{words.passed}</Status>
  ) : (
    <Status tone="warning">{words.warnings(warnings)}</Status>
  );
}
