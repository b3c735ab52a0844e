import { Button } from '@patternfly/react-core';
import { Table, Tbody, Td, Th, Thead, Tr } from '@patternfly/react-table';
import { format } from 'date-fns';
import { useEffect, useRef, useState } from 'react';
import type { FileEntry, Listing } from '../../../../contract/backups/pointFiles.ts';
import { formatBytes } from '../../../../util/words.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { texts } from '../texts/index.ts';
import { shownName } from './fileWords.ts';
import { WhyUnreadable } from './WhyUnreadable.tsx';

const words = texts.files;
const { columns } = words;

/** Drawing more rows than this takes seconds. */
const rowsAtOnce = 300;

interface FolderTableProps extends Listing {
  chosen: ReadonlySet<string>;
  isDisabled: boolean;
  choose: (names: ReadonlySet<string>) => void;
  open: (name: string) => void;
}

/** The files and folders of one folder, to open or select. */
export function FolderTable({ entries, left, chosen, isDisabled, choose, open }: FolderTableProps) {
  const [rows, setRows] = useState(rowsAtOnce);
  const table = useRef<HTMLDivElement>(null);
  // The button that led here is gone. Without this, the keyboard focus would restart at the top of the page.
  useEffect(() => table.current?.focus({ preventScroll: true }), []);
  const selectable = entries.filter(canSelect);
  const toggle = (name: string, isChosen: boolean) => {
    const next = new Set(chosen);
    if (isChosen) next.add(name);
    else next.delete(name);
    choose(next);
  };
  const hidden = Math.max(0, entries.length - rows);
  return (
    <div ref={table} tabIndex={-1} className="mm-files">
      <Table aria-label={words.table} variant="compact">
        <Thead>
          <Tr>
            <Th className="mm-files-check">
              <Checkbox
                aria-label={words.selectAll}
                isChecked={chosen.size > 0 && chosen.size === selectable.length}
                isDisabled={isDisabled || selectable.length === 0}
                onChange={(isChosen) => choose(new Set(isChosen ? selectable.map(({ name }) => name) : []))}
              />
            </Th>
            <Th width={60}>{columns.name}</Th>
            <Th className="mm-figure">{columns.size}</Th>
            <Th>{columns.changed}</Th>
          </Tr>
        </Thead>
        <Tbody>
          {entries.slice(0, rows).map((entry) => (
            <Tr key={entry.name}>
              <Td>
                <Checkbox
                  aria-label={words.select(shownName(entry.name))}
                  isChecked={chosen.has(entry.name)}
                  isDisabled={isDisabled || !canSelect(entry)}
                  onChange={(isChosen) => toggle(entry.name, isChosen)}
                />
              </Td>
              <EntryCells entry={entry} isDisabled={isDisabled} open={open} />
            </Tr>
          ))}
        </Tbody>
      </Table>
      {hidden === 0 ? null : (
        <Button variant="link" onClick={() => setRows(rows + rowsAtOnce)}>
          {words.more(hidden)}
        </Button>
      )}
      {left === 0 ? null : <p className="mm-dim">{words.notListed(left)}</p>}
    </div>
  );
}

/** Devices, pipes and sockets have nothing to download. What cannot be read stays selectable, so that the archive names it. */
const canSelect = ({ kind }: FileEntry): boolean => kind !== 'other';

const notes: Partial<Record<FileEntry['kind'], string>> = { link: words.link, other: words.special };

interface EntryCellsProps {
  entry: FileEntry;
  isDisabled: boolean;
  open: (name: string) => void;
}

function EntryCells({
  entry: { name, kind, size, changedAt, unreadable },
  isDisabled,
  open,
}: EntryCellsProps) {
  const note = unreadable === undefined ? notes[kind] : words.unreadable;
  return (
    <>
      <Td dataLabel={columns.name} modifier="breakWord">
        {kind === 'folder' && unreadable === undefined ? (
          <Button variant="link" isInline isDisabled={isDisabled} onClick={() => open(name)}>
            {shownName(name)}/
          </Button>
        ) : (
          shownName(name)
        )}
        {note === undefined ? null : <span className="mm-after mm-dim">{note}</span>}
        <WhyUnreadable why={unreadable} />
      </Td>
      <Td dataLabel={columns.size} className="mm-figure">
        {kind === 'file' ? formatBytes(size) : ''}
      </Td>
      <Td dataLabel={columns.changed}>
        {changedAt === undefined ? '' : format(changedAt, 'yyyy-MM-dd HH:mm')}
      </Td>
    </>
  );
}
