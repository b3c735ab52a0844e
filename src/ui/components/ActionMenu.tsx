import { Dropdown, DropdownItem, DropdownList, MenuToggle } from '@patternfly/react-core';
import { EllipsisVIcon } from '@patternfly/react-icons';
import { Fragment, type ReactNode, useState } from 'react';

export interface ActionMenuItem {
  label: string;
  onClick: () => void;
  isDanger?: boolean;
  isDisabled?: boolean;
  description?: string;
}

interface ActionMenuProps {
  items?: readonly ActionMenuItem[];
  /** A list in place of `items`. It is made anew each time the menu opens. */
  children?: ReactNode;
  /** Text of the button. Without it, the button shows three dots. */
  text?: string | undefined;
  /** For screen readers, if the text alone is not enough: "Actions for n1". */
  label?: string | undefined;
  size?: 'sm' | 'default';
  isDisabled?: boolean;
}

/** A button that opens a menu of actions. */
export function ActionMenu(props: ActionMenuProps) {
  const { items = [], children, text, label, size = 'default', isDisabled = false } = props;
  /** Stays as it was opened: an entry must not move while the admin clicks on it. Null while closed. */
  const [opened, setOpened] = useState<readonly ActionMenuItem[] | null>(null);
  const setOpen = (isOpen: boolean) => setOpened(isOpen ? items : null);
  const open = opened !== null;
  return (
    <Dropdown
      isOpen={open}
      onOpenChange={setOpen}
      onSelect={() => setOpen(false)}
      shouldFocusFirstItemOnOpen
      // A dialog that an entry opens returns the focus to where it was, and the entry is gone by then.
      shouldFocusToggleOnSelect
      popperProps={{ position: 'right' }}
      toggle={(ref) => (
        <MenuToggle
          ref={ref}
          variant={text === undefined ? 'plain' : 'default'}
          size={size}
          isExpanded={open}
          isDisabled={isDisabled}
          onClick={() => setOpen(!open)}
          {...(label === undefined ? {} : { 'aria-label': label })}
          {...(text === undefined ? { icon: <EllipsisVIcon /> } : {})}
        >
          {text}
        </MenuToggle>
      )}
    >
      {children ? (
        <Fragment key={String(open)}>{children}</Fragment>
      ) : (
        <DropdownList>
          {(opened ?? items).map(({ label: name, ...item }) => (
            <DropdownItem key={name} {...item}>
              {name}
            </DropdownItem>
          ))}
        </DropdownList>
      )}
    </Dropdown>
  );
}
