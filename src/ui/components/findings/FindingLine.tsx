import type { ReactNode } from 'react';
import type { Finding } from '../../../contract/finding.ts';
import { titleWithHost } from '../../../health/problems/titles.ts';
import { CopyButton } from '../CopyButton.tsx';
import { StatusIcon } from '../status/Status.tsx';
import { texts } from '../texts.ts';
import { inOwnTime } from '../time/moment.ts';
import { findingText, findingTone, severityWord } from './findings.ts';

interface FindingLineProps {
  finding: Finding;
  /** True if the heading above already names the host. */
  hideHost?: boolean;
  /** Shown at the end of the title line: an age, a link. */
  aside?: ReactNode;
  /** A button that fixes it right here. */
  action?: ReactNode;
}

/** One finding: what, why, what to do. */
export function FindingLine({ finding, hideHost = false, aside, action }: FindingLineProps) {
  return (
    <div className={`mm-finding mm-finding-${finding.severity}`}>
      <StatusIcon tone={findingTone[finding.severity]} label={severityWord[finding.severity]} />
      <div className="mm-finding-text">
        <div className="mm-finding-title">
          <strong>{heading(hideHost ? finding.title : titleWithHost(finding))}</strong>
          <span className="mm-finding-aside">
            {aside}
            {finding.severity === 'error' ? <CopyButton text={findingText(finding)} /> : null}
          </span>
        </div>
        {finding.cause === undefined ? null : <div className="mm-finding-cause">{finding.cause}</div>}
        {finding.remedy === undefined ? null : (
          <div className="mm-finding-remedy">
            <span className="mm-label">{texts.error.whatToDo}:</span> {inOwnTime(finding.remedy)}
          </div>
        )}
        {action}
      </div>
    </div>
  );
}

/** Removes the full stop: a title is not a sentence. */
function heading(title: string): string {
  return title.replace(/\.$/, '');
}

export function FindingList({ findings, hideHost = false }: { findings: Finding[]; hideHost?: boolean }) {
  return (
    <ul className="mm-findings">
      {findings.map((finding, index) => (
        // Findings have no identity except their position: two can differ in the subject only.
        // oxlint-disable-next-line react/no-array-index-key
        <li key={`${finding.id}-${finding.host ?? ''}-${finding.subject ?? ''}-${index}`}>
          <FindingLine finding={finding} hideHost={hideHost} />
        </li>
      ))}
    </ul>
  );
}
