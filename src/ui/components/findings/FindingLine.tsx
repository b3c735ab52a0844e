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
  /** Shown after the title: an age, a place. */
  aside?: ReactNode;
  /** What the admin can do about it. It stands in one row: beside the text if there is room, otherwise below. */
  action?: ReactNode;
}

/** One finding: what, why, what to do. */
export function FindingLine({ finding, hideHost = false, aside, action }: FindingLineProps) {
  return (
    <div className={`mm-finding mm-finding-${finding.severity}`}>
      <StatusIcon tone={findingTone[finding.severity]} label={severityWord[finding.severity]} />
      <div className="mm-finding-body">
        <div className="mm-finding-text">
          <div className="mm-finding-title">
            <strong>{heading(hideHost ? finding.title : titleWithHost(finding))}</strong>
            {aside}
          </div>
          {finding.cause === undefined ? null : <div className="mm-finding-cause">{finding.cause}</div>}
          {finding.remedy === undefined ? null : (
            <div className="mm-finding-remedy">
              <span className="mm-label">{texts.error.whatToDo}:</span> {inOwnTime(finding.remedy)}
            </div>
          )}
        </div>
        <div className="mm-finding-actions">
          {action}
          {finding.severity === 'error' ? <CopyButton text={findingText(finding)} /> : null}
        </div>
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
