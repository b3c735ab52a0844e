import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { type EmbeddedAction, packageFaults } from '../../../contract/console-api/embedded.ts';
import { ActionMenu } from '../../components/ActionMenu.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.mirror;

/** Gives embedded hosts something to install, and something to go wrong. `host`: the one that has the first turn. */
export function EmbeddedMirror({ host, onChange }: { host: string; onChange: () => void }) {
  const call = useCall();
  const [watch, setWatch] = useState(words.hint);
  const { run, pending, error } = useAction(async (action: EmbeddedAction, then: string) => {
    await call('embedded.act', { action });
    setWatch(then);
    onChange();
  });
  return (
    <Panel title={words.title}>
      <div className="mm-stack">
        <div className="mm-bar">
          {(['with-kernel', 'broken-qemu', 'mended-qemu'] as const).map((offer) => (
            <Button
              key={offer}
              variant="secondary"
              size="sm"
              isDisabled={pending}
              onClick={() => void run({ kind: 'offer-updates', host, offer }, words.offers[offer].watch)}
            >
              {words.offers[offer].label}
            </Button>
          ))}
          <ActionMenu
            text={words.faultOn(host)}
            size="sm"
            items={packageFaults.map((fault) => ({
              label: words.faults[fault],
              onClick: () =>
                void run({ kind: 'package-fault', host, fault, isThere: true }, words.faultWatch(host)),
            }))}
          />
        </div>
        <p role="status" className="mm-dim">
          {watch}
        </p>
        <ErrorNotice error={error} />
      </div>
    </Panel>
  );
}
