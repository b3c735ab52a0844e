import { Table, Tbody, Th, Thead, type ThProps, Tr } from '@patternfly/react-table';
import type { ReactNode } from 'react';
import { Bounded } from './Bounded.tsx';

/** A heading, with its width in percent, or its kind. That of `actions` is only for screen readers. */
type Column = string | readonly [string, NonNullable<ThProps['width']> | 'figure' | 'actions'];

interface DataTableProps {
  label: string;
  columns: readonly Column[];
  /** How many there are. If set, a long table scrolls in its own box. */
  rows?: number;
  children: ReactNode;
}

export const DataTable = ({ label, columns, rows = 0, children }: DataTableProps) => (
  <Bounded rows={rows} label={label}>
    <Table aria-label={label} variant="compact">
      <Thead>
        <Tr>{columns.map(heading)}</Tr>
      </Thead>
      <Tbody>{children}</Tbody>
    </Table>
  </Bounded>
);

function heading(column: Column): ReactNode {
  if (typeof column === 'string') return <Th key={column}>{column}</Th>;
  const [text, kind] = column;
  if (kind === 'actions') return <Th key={text} screenReaderText={text} />;
  return (
    <Th key={text} {...(kind === 'figure' ? { className: 'mm-figure' } : { width: kind })}>
      {text}
    </Th>
  );
}
