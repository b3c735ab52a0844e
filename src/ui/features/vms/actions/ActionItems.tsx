import { DropdownItem, DropdownList } from '@patternfly/react-core';
import { useState } from 'react';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { selectVmActions } from '../../../store/selectors/vmActions.ts';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/actions.ts';
import { offeredActions } from './targets.ts';
import { actionLabel, useAct } from './VmActions.tsx';

const words = texts.menu;

/**
 * Menu entries for some VMs. If an action suits only some of them, its entry says how many. They stay as they
 * were when the menu was opened: an entry must not move while the admin clicks on it.
 */
export function ActionItems({ rows: now }: { rows: readonly ShownVm[] }) {
  const act = useAct();
  const doing = useConsole(selectVmActions);
  const [rows] = useState(now);
  const [offered] = useState(() => (act === null ? [] : offeredActions(rows, doing)));
  const only = rows.length === 1 ? rows[0] : undefined;
  return (
    <DropdownList>
      {only?.hasScreens &&
        (['screen', 'console'] as const).map((view) => (
          <DropdownItem
            key={view}
            to={routeHref({ screen: 'vm-view', key: only.clusterKey, uuid: only.uuid, view })}
          >
            {words[view]}
          </DropdownItem>
        ))}
      {offered.length === 0 && only?.copy === undefined ? (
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
            : { description: wanted.whyNot ?? words.some(wanted.targets.length, rows.length) })}
          isDisabled={wanted.whyNot !== undefined}
          onClick={() => act?.(wanted)}
        >
          {actionLabel(wanted)}
        </DropdownItem>
      ))}
    </DropdownList>
  );
}
