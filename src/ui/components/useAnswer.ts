import { useCallback, useEffect, useRef, useState } from 'react';
import { type ErrorInfo, toErrorInfo } from '../../contract/errors.ts';

/**
 * The answer to a question that this part of the screen asks when it opens, and again whenever `about` changes.
 * Keeps the last answer while a new one is on its way, or `ask` asks nothing. Null until there is one.
 */
export function useAnswer<T>(
  ask: () => Promise<T> | undefined,
  about: string,
): { answer: T | null; error: ErrorInfo | null; again: () => void } {
  const latest = useRef(ask);
  useEffect(() => {
    latest.current = ask;
  });
  const [answer, setAnswer] = useState<T | null>(null);
  const [error, setError] = useState<ErrorInfo | null>(null);
  const [tries, setTries] = useState(0);
  const again = useCallback(() => {
    setError(null);
    setTries((before) => before + 1);
  }, []);
  useEffect(() => {
    let isCurrent = true;
    latest.current()?.then(
      (given) => {
        if (!isCurrent) return;
        setAnswer(given);
        setError(null);
      },
      (thrown: unknown) => {
        if (isCurrent) setError(toErrorInfo(thrown));
      },
    );
    return () => {
      isCurrent = false;
    };
  }, [about, tries]);
  return { answer, error, again };
}
