import { Dropdown, MenuToggle } from '@patternfly/react-core';
import { useState } from 'react';
import { type InventoryVm } from '../rows/inventoryVm.ts';

import { texts } from '../texts/actions.ts';
import { ActionItems } from './ActionItems.tsx';

const words = texts.menu;

/**
 * Actions on all selected VMs. Always visible: if it appeared with the first tick, the list would jump under
 * the pointer.
 */
export function ChosenVms({ rows }: { rows: readonly InventoryVm[] }) {
  const [open, setOpen] = useState(false);
  const { length } = rows;
  return (
    <Dropdown
      isOpen={open}
      onOpenChange={setOpen}
      onSelect={() => setOpen(false)}
      shouldFocusFirstItemOnOpen
      shouldFocusToggleOnSelect
      popperProps={{ position: 'right', appendTo: 'inline' }}
      toggle={(ref) => (
        <MenuToggle
          ref={ref}
          aria-label={words.ofChosen(length)}
          isDisabled={length === 0}
          isExpanded={open}
          onClick={() => setOpen(!open)}
        >
          {length === 0 ? words.title : words.titleOf(length)}
        </MenuToggle>
      )}
    >
      <ActionItems key={String(open)} rows={rows} />
    </Dropdown>
  );
}
