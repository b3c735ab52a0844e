import { ExpandableSection } from '@patternfly/react-core';
import { type ReactNode, useRef, useState } from 'react';
import { focusWrongNumber } from './wrongNumber.ts';

interface FoldProps {
  title: string;
  /** True if the form has found a problem in one of these fields. */
  hasProblem: boolean;
  children: ReactNode;
}

/** Fields that few admins need. It never hides a wrong one: it opens for it, and stays open until it is corrected. */
export function Fold({ title, hasProblem, children }: FoldProps) {
  const fields = useRef<HTMLDivElement>(null);
  const [isOpen, setOpen] = useState(false);
  if (hasProblem && !isOpen) setOpen(true);
  return (
    <ExpandableSection
      toggleText={title}
      isExpanded={isOpen}
      onToggle={(_event, opens) =>
        setOpen(opens || (fields.current !== null && focusWrongNumber(fields.current)))
      }
    >
      <div ref={fields} className="mm-fold-fields">
        {children}
      </div>
    </ExpandableSection>
  );
}
