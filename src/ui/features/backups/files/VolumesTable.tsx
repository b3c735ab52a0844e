import { Button } from '@patternfly/react-core';
import { Table, Tbody, Td, Th, Thead, Tr } from '@patternfly/react-table';
import type { Volume } from '../../../../contract/backups/pointFiles.ts';
import { formatBytes } from '../../../../util/words.ts';
import { Nothing } from '../../../components/layout/Nothing.tsx';
import { texts } from '../texts/index.ts';
import { shownName } from './fileWords.ts';

const words = texts.files;
const columns = words.volumeColumns;

interface VolumesTableProps {
  volumes: readonly Volume[];
  open: (name: string) => void;
}

/** The file systems in a restore point: partitions, LVM volumes and whatever else the guest has. */
export function VolumesTable({ volumes, open }: VolumesTableProps) {
  if (volumes.length === 0) {
    return <Nothing title={words.noVolumes}>{words.noVolumesHint}</Nothing>;
  }
  return (
    <Table aria-label={words.volumes} variant="compact">
      <Thead>
        <Tr>
          <Th>{columns.name}</Th>
          <Th>{columns.label}</Th>
          <Th>{columns.type}</Th>
          <Th className="mm-figure">{columns.size}</Th>
        </Tr>
      </Thead>
      <Tbody>
        {volumes.map(({ name, label, type, size, canOpen }) => (
          <Tr key={name}>
            <Td dataLabel={columns.name}>
              {canOpen ? (
                <Button variant="link" isInline onClick={() => open(name)}>
                  {shownName(name)}
                </Button>
              ) : (
                shownName(name)
              )}
            </Td>
            <Td dataLabel={columns.label}>{shownName(label)}</Td>
            <Td dataLabel={columns.type}>{canOpen ? type : words.encrypted}</Td>
            <Td dataLabel={columns.size} className="mm-figure">
              {size === undefined ? '' : formatBytes(size)}
            </Td>
          </Tr>
        ))}
      </Tbody>
    </Table>
  );
}
