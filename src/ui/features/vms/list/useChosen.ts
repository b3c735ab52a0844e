import { useCallback, useMemo, useState } from 'react';
import { type InventoryVm } from '../rows/inventoryVm.ts';

export interface Chosen {
  /** The visible rows that are selected: no action applies to a VM that a filter hides. */
  rows: InventoryVm[];
  keys: ReadonlySet<string>;
  choose: (keys: readonly string[], isChosen: boolean) => void;
  /** True if all visible rows are selected. */
  isAll: boolean;
  chooseAll: (isChosen: boolean) => void;
}

/** Keeps track of the selected rows of a list. */
export function useChosen(shown: readonly InventoryVm[]): Chosen {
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
  const chooseAll = useCallback(
    (isChosen: boolean) =>
      choose(
        shown.map(({ key }) => key),
        isChosen,
      ),
    [shown, choose],
  );
  const isAll = rows.length > 0 && rows.length === shown.length;
  return { rows, keys, choose, isAll, chooseAll };
}
