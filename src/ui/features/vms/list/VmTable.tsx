import { Table, TableContext, TableVariant, Th, Thead, Tr } from '@patternfly/react-table';
import { useVirtualizer } from '@tanstack/react-virtual';
import { memo, useCallback, useRef, useState } from 'react';
import { VmMenu } from '../actions/VmMenu.tsx';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts, type VmColumn, vmColumns } from '../texts/list.ts';
import { assignSlots } from './rowSlots.ts';
import type { Chosen } from './useChosen.ts';
import { useHiddenColumns } from './VmColumns.tsx';
import { VmTableRow } from './VmTableRow.tsx';
import { hideableColumns, type VmSort } from './vmList.ts';

/** Height of a folded row in pixels, until it has been measured. */
const ROW_HEIGHT = 38;

interface VmTableProps {
  rows: ShownVm[];
  sort: VmSort;
  onSort: (sort: VmSort) => void;
  label: string;
  columns: readonly VmColumn[];
  chosen: Chosen;
}

/** Thousands of rows. Only those in view are in the page. */
export function VmTable({ rows, sort, onSort, label, chosen, columns }: VmTableProps) {
  const hidden = [...useHiddenColumns(), ...hideableColumns.filter((column) => !columns.includes(column))];
  const scroller = useRef<HTMLDivElement>(null);
  const [open, setOpen] = useState<ReadonlySet<string>>(new Set());
  const virtualizer = useVirtualizer({
    count: rows.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => ROW_HEIGHT,
    overscan: 2,
    // The page would have to draw the rows in the same task.
    useFlushSync: false,
    getItemKey: useCallback((index: number) => rows[index]?.key ?? index, [rows]),
  });
  // Always the same function, so that unchanged rows are not rendered again.
  const onToggle = useCallback((key: string) => {
    setOpen((before) => {
      const next = new Set(before);
      if (!next.delete(key)) next.add(key);
      return next;
    });
  }, []);
  const [menu, setMenu] = useState<{ row: ShownVm; button: HTMLButtonElement } | null>(null);
  const onMenu = useCallback((row: ShownVm, button: HTMLButtonElement) => setMenu({ row, button }), []);
  const items = virtualizer.getVirtualItems();
  const slots = useRef<ReadonlyMap<string, number>>(new Map());
  slots.current = assignSlots(
    slots.current,
    items.map(({ key }) => String(key)),
  );
  /**
   * The virtualizer remembers by VM which element it observes, but elements are reused for other VMs. It must forget
   * the element that showed this VM first, or it would stop observing that one, which may still be in the page.
   */
  const observe = useCallback(
    (element: HTMLElement | null) => {
      if (element !== null) {
        const index = virtualizer.indexFromElement(element);
        virtualizer.elementsCache.delete(virtualizer.options.getItemKey(index));
      }
      virtualizer.measureElement(element);
    },
    [virtualizer],
  );
  /**
   * Called when an element shows another VM. The browser reports its height only if that has changed, and asking for
   * it makes the page wait for its layout. So we ask with the next frame, which needs that anyway.
   */
  const onShown = useCallback(
    (element: HTMLElement) =>
      requestAnimationFrame(() => {
        if (element.isConnected)
          virtualizer.resizeItem(virtualizer.indexFromElement(element), element.offsetHeight);
      }),
    [virtualizer],
  );
  const before = items[0]?.start ?? 0;
  const after = virtualizer.getTotalSize() - (items.at(-1)?.end ?? 0);
  return (
    <>
      <section
        ref={scroller}
        className="mm-panel mm-vm-scroller"
        tabIndex={0}
        aria-label={texts.scrollable(label)}
        // After scrolling, the button may belong to another VM.
        onScroll={() => setMenu(null)}
      >
        <Table
          aria-label={label}
          variant="compact"
          isStickyHeader
          gridBreakPoint=""
          className={['mm-vm-table', ...hidden.map((column) => `mm-hide-${column}`)].join(' ')}
          aria-rowcount={rows.length + 1}
        >
          <Headings sort={sort} onSort={onSort} isAll={chosen.isAll} chooseAll={chosen.chooseAll} />
          <Spacer height={before} />
          {items.map((item) => {
            const row = rows[item.index];
            if (row === undefined) return null;
            const { key } = row;
            return (
              <VmTableRow
                key={slots.current.get(key)}
                row={row}
                index={item.index}
                observe={observe}
                onShown={onShown}
                isOpen={open.has(key)}
                onToggle={onToggle}
                isChosen={chosen.keys.has(key)}
                onChoose={chosen.choose}
                onMenu={onMenu}
              />
            );
          })}
          <Spacer height={after} />
        </Table>
      </section>
      {menu === null ? null : <VmMenu key={menu.row.key} {...menu} close={() => setMenu(null)} />}
    </>
  );
}

/**
 * What PatternFly's headings need from the context of their table. The table's own context is a new object on
 * each render.
 */
const tableOfHeadings = { variant: TableVariant.compact };

/** Not redrawn while the admin scrolls: each PatternFly heading measures itself whenever it is drawn. */
const Headings = memo(function Headings({
  sort,
  onSort,
  isAll,
  chooseAll,
}: Pick<VmTableProps, 'sort' | 'onSort'> & Pick<Chosen, 'isAll' | 'chooseAll'>) {
  return (
    <TableContext value={tableOfHeadings}>
      <Thead>
        <Tr aria-rowindex={1}>
          <Th className="mm-col-tick">
            <input
              type="checkbox"
              aria-label={texts.chooseAll}
              checked={isAll}
              onChange={({ currentTarget }) => chooseAll(currentTarget.checked)}
            />
          </Th>
          <Th screenReaderText={texts.details} className="mm-col-toggle" />
          {vmColumns.map((column, index) => (
            <Th
              key={column}
              className={`mm-col-${column}`}
              sort={{
                columnIndex: index,
                sortBy: { index: vmColumns.indexOf(sort.column), direction: sort.direction },
                onSort: (_event, _index, direction) => onSort({ column, direction }),
              }}
            >
              {texts.columns[column]}
            </Th>
          ))}
          <Th screenReaderText={texts.actions} className="mm-col-menu" />
        </Tr>
      </Thead>
    </TableContext>
  );
});

/** Takes the place of the rows that are not in the page. */
function Spacer({ height }: { height: number }) {
  if (height <= 0) return null;
  return (
    <tbody aria-hidden>
      <tr>
        {/* oxlint-disable-next-line jsx-a11y/control-has-associated-label -- hidden from screen readers */}
        <td style={{ height, padding: 0, border: 0 }} />
      </tr>
    </tbody>
  );
}
