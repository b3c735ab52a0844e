import { MenuToggle, Select, SelectList, SelectOption } from '@patternfly/react-core';
import { useState } from 'react';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts, type VmColumn } from '../texts/list.ts';
import { hideableColumns } from './vmList.ts';

/** The columns that have something to say about these VMs. */
export function usefulColumns(rows: readonly ShownVm[], hasBackups: boolean): VmColumn[] {
  const hasQuorumDisks = rows.some(({ sync }) => sync !== undefined);
  const isMixed = rows.some(({ platform }) => platform !== 'KVM');
  const useful: Partial<Record<VmColumn, boolean>> = {
    backup: hasBackups,
    platform: isMixed,
    sync: hasQuorumDisks,
    home: hasQuorumDisks || isMixed,
    host: hasQuorumDisks,
  };
  return hideableColumns.filter((column) => useful[column] !== false);
}

/** The columns that the admin has hidden. Stored with Minime's settings. */
export const useHiddenColumns = (): readonly string[] =>
  useConsole((state) => state.settings.hiddenVmColumns) ?? [];

/** Selects the columns of the list of VMs. */
export function VmColumns({ columns }: { columns: readonly VmColumn[] }) {
  const call = useCall();
  const hidden = useHiddenColumns();
  const [isOpen, setOpen] = useState(false);
  const { run, error } = useAction(async (column: VmColumn) => {
    const next = hidden.includes(column) ? hidden.filter((one) => one !== column) : [...hidden, column];
    await call('settings.set', { hiddenVmColumns: next });
  });
  return (
    <>
      {error === null ? null : <ErrorNotice error={error} />}
      <Select
        isOpen={isOpen}
        onOpenChange={setOpen}
        onSelect={(_event, column) => void run(column as VmColumn)}
        toggle={(ref) => (
          <MenuToggle ref={ref} isExpanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {texts.columnChoice}
          </MenuToggle>
        )}
      >
        <SelectList>
          {columns.map((column) => (
            <SelectOption key={column} value={column} hasCheckbox isSelected={!hidden.includes(column)}>
              {texts.columns[column]}
            </SelectOption>
          ))}
        </SelectList>
      </Select>
    </>
  );
}
