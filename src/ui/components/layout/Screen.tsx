import { Title } from '@patternfly/react-core';
import { type ReactNode, useEffect, useRef } from 'react';
import { texts } from '../texts.ts';

interface ScreenProps {
  title: string;
  /** Small line above the title that says where this screen belongs. */
  context?: ReactNode;
  /** The state in a word, beside the title. */
  status?: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

/**
 * The frame of a screen. Moves the focus to its heading when it opens, so a screen reader announces the new
 * screen.
 */
export function Screen({ title, context, status, actions, children }: ScreenProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = texts.windowTitle(title);
  }, [title]);
  useEffect(() => {
    heading.current?.closest('main')?.scrollTo(0, 0);
    heading.current?.focus({ preventScroll: true });
  }, []);
  return (
    <div className="mm-screen">
      <div className="mm-screen-head">
        <div>
          {context === undefined ? null : <div className="mm-screen-context">{context}</div>}
          <div className="mm-screen-title">
            <Title headingLevel="h1" size="xl" ref={heading} tabIndex={-1}>
              {title}
            </Title>
            {status}
          </div>
        </div>
        {actions === undefined ? null : <div className="mm-screen-actions">{actions}</div>}
      </div>
      {children}
    </div>
  );
}
