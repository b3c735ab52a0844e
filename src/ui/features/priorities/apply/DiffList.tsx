import { Label } from '@patternfly/react-core';
import type { DiffLine } from '../model/orderDiff.ts';
import { texts } from '../texts/apply.ts';
import { texts as common } from '../texts/common.ts';

interface DiffListProps {
  lines: readonly DiffLine[];
  label: string;
  /** Level of the headings above each part. */
  headingLevel: 'h2' | 'h3';
  /** The `about` of each line that another admin has changed too. */
  contested?: ReadonlySet<string>;
}

const parts = ['order', 'rules', 'thresholds', 'failover'] as const;

/** Differences in words, grouped by the part of the policy. */
export function DiffList({ lines, label, headingLevel: Heading, contested = new Set() }: DiffListProps) {
  if (lines.length === 0) return <p className="mm-dim">{texts.noDifferences}</p>;
  return (
    <div className="mm-prio-diff" tabIndex={0} role="region" aria-label={label}>
      {parts.map((part) => {
        const own = lines.filter((line) => line.part === part);
        if (own.length === 0) return null;
        return (
          <section key={part}>
            <Heading className="mm-subhead">{common.parts[part]}</Heading>
            <ul>
              {own.map(({ about, text }) => (
                <li key={`${about} ${text}`}>
                  {text}
                  {contested.has(about) ? (
                    <>
                      {' '}
                      <Label isCompact status="warning">
                        {texts.conflict.both}
                      </Label>
                    </>
                  ) : null}
                </li>
              ))}
            </ul>
          </section>
        );
      })}
    </div>
  );
}
