import { DropdownGroup, DropdownItem, DropdownList } from '@patternfly/react-core';
import type { CopyLabel, NamedCopy } from '../../../contract/vm/copies.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Status } from '../../components/status/Status.tsx';
import { Age } from '../../components/time/Age.tsx';
import type { OtherCopy } from '../../store/selectors/copies.ts';
import { useOtherCopies } from '../../store/useOtherCopies.ts';
import { CopyActions, CopyButtons, useCopyItems } from './CopyActions.tsx';
import { copyStatus } from './copyStatus.ts';
import { texts } from './texts.ts';

export const CopyAge = ({ copy }: { copy: CopyLabel | undefined }) =>
  copy?.outdatedAt === undefined ? null : (
    <div className="mm-because">
      <Age at={copy.outdatedAt} prefix={texts.replaced} />
    </div>
  );

const keyOf = ({ host, id }: NamedCopy): string => `${host} ${id}`;

interface OtherCopiesProps {
  copies: readonly OtherCopy[];
}

export function CopyLines({ copies, hasButtons = false }: OtherCopiesProps & { hasButtons?: boolean }) {
  return copies.map((copy) => {
    const runs = copy.isOn && copy.node !== null;
    return (
      <div key={keyOf(copy)}>
        <Status tone={copyStatus(copy, runs).tone}>{texts.label(copy)}</Status>
        <div className="mm-because">{texts.where(copy.host, runs)}</div>
        <CopyAge copy={copy} />
        {hasButtons ? <CopyButtons copy={copy} /> : null}
      </div>
    );
  });
}

export const CopyMenuGroups = ({ copies }: OtherCopiesProps) =>
  copies.map((copy) => <MenuGroup key={keyOf(copy)} copy={copy} />);

function MenuGroup({ copy }: { copy: OtherCopy }) {
  const items = useCopyItems(copy);
  if (items.length === 0) return null;
  return (
    <DropdownGroup label={texts.on(copy)} labelHeadingLevel="h2" className="mm-vm-menu">
      <DropdownList>
        {items.map(({ label, onClick }) => (
          <DropdownItem key={label} onClick={onClick}>
            {label}
          </DropdownItem>
        ))}
      </DropdownList>
    </DropdownGroup>
  );
}

/** The buttons of a finding. They follow the state of the copy, which changes some seconds before the finding does. */
export function CopyRemedy({ cluster, named }: { cluster: Cluster; named: NamedCopy }) {
  const copy = useOtherCopies(cluster.key, named.uuid).find((each) => keyOf(each) === keyOf(named));
  return (
    <CopyActions clusterId={cluster.id}>
      {copy === undefined ? null : <CopyButtons copy={copy} />}
    </CopyActions>
  );
}
