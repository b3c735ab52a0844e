import { ModalBody } from '@patternfly/react-core';
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { texts } from '../texts.ts';

/**
 * The part of a dialog that scrolls. It says when more lies below its edge, because that edge may fall between two
 * fields, and many desktops hide scroll bars.
 */
export function DialogBody({ children }: { children: ReactNode }) {
  const end = useRef<HTMLDivElement>(null);
  const [hasMore, setHasMore] = useState(false);
  useEffect(() => {
    if (end.current === null) return undefined;
    const observer = new IntersectionObserver(
      (entries) => setHasMore(entries.at(-1)?.isIntersecting === false),
      // Scrolling may stop a fraction of a pixel before the end.
      { root: end.current.parentElement, rootMargin: '2px' },
    );
    observer.observe(end.current);
    return () => observer.disconnect();
  }, []);
  return (
    <>
      <ModalBody>
        {children}
        <div ref={end} />
      </ModalBody>
      {hasMore ? (
        <div className="mm-dialog-more" aria-hidden>
          <span>{texts.moreBelow}</span>
        </div>
      ) : null}
    </>
  );
}
