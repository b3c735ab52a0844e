import { Alert, AlertActionLink, ExpandableSection } from '@patternfly/react-core';
import type { ErrorInfo } from '../../../contract/errors.ts';
import { CopyButton } from '../CopyButton.tsx';
import { texts } from '../texts.ts';
import { errorText } from './findings.ts';

const words = texts.error;

interface ErrorNoticeProps {
  /** Without one, nothing is shown. */
  error: ErrorInfo | null | undefined;
  /** Offered as the next thing to try. */
  retry?: { label: string; run: () => void };
}

/** An error for the admin: what happened, where, why and what to do, with a button that copies all of it. */
export function ErrorNotice({ error, retry }: ErrorNoticeProps) {
  if (!error) return null;
  return (
    <Alert
      variant="danger"
      isInline
      component="p"
      title={error.message}
      actionLinks={
        <>
          {retry === undefined ? null : <AlertActionLink onClick={retry.run}>{retry.label}</AlertActionLink>}
          <CopyButton text={errorText(error)} />
        </>
      }
    >
      <dl className="mm-error-facts">
        <Fact name={words.host} value={error.host} />
        <Fact name={words.why} value={error.cause} />
        <Fact name={words.whatToDo} value={error.remedy} />
      </dl>
      {error.details === undefined ? null : (
        <ExpandableSection toggleText={words.details} className="mm-error-details">
          <pre className="mm-pre" tabIndex={0} aria-label={words.detailsLabel}>
            {error.details}
          </pre>
        </ExpandableSection>
      )}
    </Alert>
  );
}

function Fact({ name, value }: { name: string; value: string | undefined }) {
  if (value === undefined) return null;
  return (
    <div>
      <dt>{name}</dt>
      <dd>{value}</dd>
    </div>
  );
}
