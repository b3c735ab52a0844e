import { DropdownItem, DropdownList } from '@patternfly/react-core';
import { useState } from 'react';
import type { VmRow } from '../../../../health/site/vms.ts';
import { routeHref, type VmView } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { selectVmActions } from '../../../store/selectors/vmActions.ts';
import { texts } from '../texts/actions.ts';
import { offeredActions } from './targets.ts';
import { actionLabel, useAct } from './VmActions.tsx';

const words = texts.menu;

/**
 * Menu entries for some VMs. If an action suits only some of them, its entry says how many. They stay as they
 * were when the menu was opened: an entry must not move while the admin clicks on it.
 */
export function ActionItems({ rows: now }: { rows: readonly VmRow[] }) {
  const act = useAct();
  const doing = useConsole(selectVmActions);
  const [rows] = useState(now);
  const [offered] = useState(() => (act === null ? [] : offeredActions(rows, doing)));
  const only = rows.length === 1 ? rows[0] : undefined;
  return (
    <DropdownList>
      {only === undefined ? null : <ViewItems row={only} />}
      {offered.length === 0 && only?.shown.vm.copy === undefined ? (
        <DropdownItem isDisabled description={words.noneBecause}>
          {words.none}
        </DropdownItem>
      ) : null}
      {offered.map((wanted) => (
        <DropdownItem
          key={wanted.action}
          isDanger={wanted.action === 'force-off'}
          {...(wanted.targets.length === rows.length
            ? {}
            : { description: words.some(wanted.targets.length, rows.length) })}
          onClick={() => act?.(wanted)}
        >
          {actionLabel(wanted)}
        </DropdownItem>
      ))}
    </DropdownList>
  );
}

const views: readonly { view: VmView; label: string }[] = [
  { view: 'screen', label: texts.menu.screen },
  { view: 'console', label: texts.menu.console },
];

/** Null for a VM whose host is in no cluster: Minime has no screen for it. */
function hrefOf({ clusterKey: key, uuid }: VmRow, view: VmView): string | null {
  return key === null ? null : routeHref({ screen: 'vm-view', key, uuid, view });
}

/** Menu entries that open the screen or serial console of a VM. */
function ViewItems({ row }: { row: VmRow }) {
  return views.map(({ view, label }) => {
    const href = hrefOf(row, view);
    return href === null ? null : (
      <DropdownItem key={view} to={href}>
        {label}
      </DropdownItem>
    );
  });
}
