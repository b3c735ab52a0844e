import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { EmbeddedSite } from '../../../contract/console-api/embedded.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';

import { Status } from '../../components/status/Status.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { selectEmbeddedClusters } from '../../store/selectors/embedded.ts';
import { BreakPanel } from './BreakPanel.tsx';
import { EmbeddedLabel } from './EmbeddedLabel.tsx';
import { RemoveEmbeddedDialog } from './RemoveEmbeddedDialog.tsx';
import { texts } from './texts.ts';

const words = texts.bar;

interface EmbeddedBarProps {
  /** Key of the cluster on the screen. Null if there is none. */
  clusterKey: string | null;
}

/**
 * Shown above every screen of an embedded cluster. Marks it as embedded, and opens the panel that breaks it.
 */
export function EmbeddedBar({ clusterKey }: EmbeddedBarProps) {
  const cluster = useConsole(selectEmbeddedClusters).find(({ key }) => key === clusterKey);
  const site = useConsole((state) => state.embedded);
  if (cluster === undefined) return null;
  return <Bar site={site} clusterId={cluster.id ?? ''} />;
}

function Bar({ site, clusterId }: { site: EmbeddedSite | null; clusterId: string }) {
  const [open, setOpen] = useState(false);
  const running = site?.state === 'running';
  return (
    <>
      <div className="mm-embedded-bar">
        <EmbeddedLabel />
        <span>{sentence(site)}</span>
        {site === null || site.faults.length === 0 ? null : (
          <Status tone="warning">{words.broken(site.faults.length)}</Status>
        )}
        <span className="mm-embedded-actions">
          {running ? (
            <Button
              variant={open ? 'secondary' : 'primary'}
              size="sm"
              aria-expanded={open}
              aria-controls="mm-break"
              onClick={() => setOpen(!open)}
            >
              {open ? words.hide : texts.breaking.label}
            </Button>
          ) : null}
          <DialogButton text={texts.remove.action} variant="link" isInline isOffered={site !== null}>
            {(close) => <RemoveEmbeddedDialog close={close} />}
          </DialogButton>
        </span>
      </div>
      {open && running ? (
        <div className="mm-break-drawer">
          <BreakPanel site={site} clusterId={clusterId} isDeployed />
        </div>
      ) : null}
    </>
  );
}

function sentence(site: EmbeddedSite | null): string {
  switch (site?.state) {
    case 'starting':
      return words.starting;
    case 'removing':
      return words.removing;
    case 'failed':
      return site.error?.message ?? words.unusable;
    case 'running':
    case undefined:
      return words.running;
  }
}
