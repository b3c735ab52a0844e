import { useEffect, useState } from 'react';

/** Longer than a click that is already under way, shorter than it takes to read a button. */
const reactionMs = 500;

/**
 * False for a moment after `what` has changed. Until then, a click on a button that has just appeared was meant
 * for what stood there before.
 */
export function useSettled(what: string): boolean {
  const [known, setKnown] = useState(what);
  useEffect(() => {
    if (known === what) return;
    const timer = setTimeout(() => setKnown(what), reactionMs);
    return () => clearTimeout(timer);
  }, [known, what]);
  return known === what;
}
