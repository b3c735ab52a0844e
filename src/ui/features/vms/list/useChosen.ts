import { useCallback, useLayoutEffect, useMemo, useRef, useState } from 'react';
import { type ShownVm } from '../rows/shownVm.ts';

export interface Chosen {
  /** The visible rows that are selected: no action applies to a VM that a filter hides. */
  rows: ShownVm[];
  keys: ReadonlySet<string>;
  choose: (keys: readonly string[], isChosen: boolean) => void;
  /** True if all visible rows are selected. */
  isAll: boolean;
  chooseAll: (isChosen: boolean) => void;
}

/** Keeps track of the selected rows of a list. */
export function useChosen(shown: readonly ShownVm[]): Chosen {
  const [keys, setKeys] = useState<ReadonlySet<string>>(new Set());
  const choose = useCallback((changed: readonly string[], isChosen: boolean) => {
    setKeys((before) => {
      const next = new Set(before);
      for (const key of changed) {
        if (isChosen) next.add(key);
        else next.delete(key);
      }
      return next;
    });
  }, []);
  const rows = useMemo(() => shown.filter((row) => keys.has(row.key)), [shown, keys]);
  // Always the same function: the headings measure themselves whenever they are drawn.
  const shownKeys = useRef<string[]>([]);
  useLayoutEffect(() => {
    shownKeys.current = shown.map(({ key }) => key);
  }, [shown]);
  const chooseAll = useCallback((isChosen: boolean) => choose(shownKeys.current, isChosen), [choose]);
  const isAll = rows.length > 0 && rows.length === shown.length;
  return { rows, keys, choose, isAll, chooseAll };
}
