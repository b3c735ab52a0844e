import { ActionMenu } from '../../../components/ActionMenu.tsx';
import { type ShownVm } from '../rows/shownVm.ts';

import { texts } from '../texts/actions.ts';
import { ActionItems } from './ActionItems.tsx';

const words = texts.menu;

/**
 * Actions on all selected VMs. Always visible: if it appeared with the first tick, the list would jump under
 * the pointer.
 */
export function ChosenVms({ rows }: { rows: readonly ShownVm[] }) {
  const { length } = rows;
  const text = length === 0 ? words.title : words.titleOf(length);
  return (
    <ActionMenu text={text} label={words.ofChosen(length)} isDisabled={length === 0}>
      <ActionItems rows={rows} />
    </ActionMenu>
  );
}
