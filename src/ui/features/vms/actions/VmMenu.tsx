import { Dropdown, DropdownGroup } from '@patternfly/react-core';
import { useEffect, useRef, useState } from 'react';
import { useOtherCopies } from '../../../store/useOtherCopies.ts';
import { CopyMenuGroups } from '../../copies/OtherCopies.tsx';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/actions.ts';
import { ActionItems } from './ActionItems.tsx';

interface VmMenuProps {
  row: ShownVm;
  /** The button of the row that opened it. */
  button: HTMLButtonElement;
  close: () => void;
}

/** The menu of one VM. There is one for the whole list: a menu in each row would slow down scrolling. */
export function VmMenu({ row, button, close }: VmMenuProps) {
  // As they were when the menu was opened, like its other entries.
  const [copies] = useState(useOtherCopies(row.clusterKey, row.uuid));
  const toggle = useRef(button);
  // PatternFly positions a menu, and focuses its first entry, only if the menu opens after it was rendered.
  const [isOpen, setIsOpen] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setIsOpen(true));
    return () => clearTimeout(timer);
  }, []);
  return (
    <Dropdown
      isOpen={isOpen}
      // With the entries of copies it might fit neither above nor below its row.
      {...(copies.length === 0 ? {} : { maxMenuHeight: '44vh' })}
      shouldFocusFirstItemOnOpen
      aria-label={texts.menu.of(row.name)}
      onOpenChange={close}
      onSelect={close}
      shouldFocusToggleOnSelect
      toggle={{ toggleNode: null, toggleRef: toggle }}
      popperProps={{ position: 'right', appendTo: 'inline' }}
    >
      <CopyMenuGroups copies={copies} />
      {/* The menu may cover its row, and lie beside another one. */}
      <DropdownGroup label={row.name} labelHeadingLevel="h2" className="mm-vm-menu">
        <ActionItems rows={[row]} />
      </DropdownGroup>
    </Dropdown>
  );
}
