import { Button } from '@patternfly/react-core';
import { createContext, type ReactNode, useContext, useState } from 'react';
import type { ActionMenuItem } from '../../components/ActionMenu.tsx';
import type { OtherCopy } from '../../store/selectors/copies.ts';
import { type CopyAction, CopyDialog, type CopyRequest } from './CopyDialog.tsx';
import { texts } from './texts.ts';

const AskContext = createContext<((request: CopyRequest) => void) | null>(null);

/** Holds the dialog about a copy, which must outlive the menu or the row that opened it. */
export function CopyActions({ clusterId, children }: { clusterId: string | null; children: ReactNode }) {
  const [request, ask] = useState<CopyRequest | null>(null);
  return (
    <AskContext value={clusterId === null ? null : ask}>
      {children}
      {request === null || clusterId === null ? null : (
        <CopyDialog {...request} clusterId={clusterId} close={() => ask(null)} />
      )}
    </AskContext>
  );
}

function actionsOf({ isOn, standing }: OtherCopy): CopyAction[] {
  if (isOn) return ['shut-down', 'force-off', 'choose'];
  return standing === 'outdated' ? ['choose', 'discard'] : ['choose'];
}

/** Empty while the host of the copy does not answer. */
export function useCopyItems(other: OtherCopy | undefined): ActionMenuItem[] {
  const ask = useContext(AskContext);
  if (ask === null || other === undefined || other.node === null) return [];
  const { node, id, host, uuid, name, outdatedAt } = other;
  return actionsOf(other).map((action) => ({
    label: `${texts.actions[action]}…`,
    onClick: () => ask({ action, node, copy: { id, host, uuid, name, outdatedAt } }),
  }));
}

export function CopyButtons({ copy }: { copy: OtherCopy }) {
  const items = useCopyItems(copy);
  return (
    <div className="mm-finding-action">
      <div className="mm-finding-buttons">
        {copy.node === null ? <span className="mm-dim">{texts.silent}</span> : null}
        {items.map(({ label, onClick }) => (
          <Button key={label} variant="secondary" size="sm" onClick={onClick}>
            {label}
          </Button>
        ))}
      </div>
    </div>
  );
}
