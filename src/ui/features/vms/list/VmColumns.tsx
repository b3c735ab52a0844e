import { MenuToggle, Select, SelectList, SelectOption } from '@patternfly/react-core';
import { useState } from 'react';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { texts, type VmColumn } from '../texts/list.ts';
import { hideableColumns } from './vmList.ts';

const none: readonly string[] = [];

/** The columns that the admin has hidden. Stored with Minime's settings. */
export const useHiddenColumns = (): readonly string[] =>
  useConsole((state) => state.settings.hiddenVmColumns ?? none);

/** Selects the columns of the list of VMs. */
export function VmColumns() {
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
          {hideableColumns.map((column) => (
            <SelectOption key={column} value={column} hasCheckbox isSelected={!hidden.includes(column)}>
              {texts.columns[column]}
            </SelectOption>
          ))}
        </SelectList>
      </Select>
    </>
  );
}
