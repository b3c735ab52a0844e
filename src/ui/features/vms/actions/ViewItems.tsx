import { DropdownItem } from '@patternfly/react-core';
import { routeHref, type VmView } from '../../../routes/routes.ts';
import type { VmRow } from '../../../store/selectors/vms.ts';
import { texts } from '../texts/actions.ts';

const views: readonly { view: VmView; label: string }[] = [
  { view: 'screen', label: texts.menu.screen },
  { view: 'console', label: texts.menu.console },
];

/** Null for a VM whose host is in no cluster: Minime has no screen for it. */
function hrefOf({ clusterKey: key, uuid }: VmRow, view: VmView): string | null {
  return key === null ? null : routeHref({ screen: 'vm-view', key, uuid, view });
}

/** Menu entries that open the screen or serial console of a VM. */
export function ViewItems({ row }: { row: VmRow }) {
  return views.map(({ view, label }) => {
    const href = hrefOf(row, view);
    return href === null ? null : (
      <DropdownItem key={view} to={href}>
        {label}
      </DropdownItem>
    );
  });
}
