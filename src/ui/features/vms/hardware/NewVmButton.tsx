import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { Cluster } from '../../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { Command } from '../../../components/Command.tsx';
import { ViewDialog } from '../../../components/dialogs/ViewDialog.tsx';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/list.ts';
import { virtManagerCommand } from './virtManager.ts';

const words = texts.newVm;

/** Says how to create a VM on a host of this cluster. Null if no real host is connected. */
export function NewVmButton({ cluster }: { cluster: Cluster }) {
  /** The hosts to choose from, as they were when the dialog was opened. */
  const [opened, setOpened] = useState<HostIdentity[] | null>(null);
  const [chosen, setChosen] = useState<string | undefined>();
  const entries = useConsole((state) => state.entries);
  const connected = cluster.hosts.flatMap(({ host }) =>
    host !== null && host.freshness === 'live' && !host.embedded ? [host] : [],
  );
  const hosts = opened ?? connected;
  const host = hosts.find(({ name }) => name === chosen) ?? hosts[0];
  const entry = host === undefined ? undefined : entries[host.id];
  if (host === undefined || entry === undefined) return null;
  return (
    <>
      <Button variant="secondary" onClick={() => setOpened(connected)}>
        {words.open}
      </Button>
      {opened === null ? null : (
        <ViewDialog title={words.title} description={words.meaning} close={() => setOpened(null)}>
          <div className="mm-stack">
            <HostSelect
              label={words.host}
              value={host.name}
              hosts={hosts.map(({ name }) => name)}
              onChange={setChosen}
            />
            <Command text={virtManagerCommand(entry, host.connection.privilege)} />
            {cluster.hosts.length > 1 ? <p className="mm-dim">{words.shared}</p> : null}
          </div>
        </ViewDialog>
      )}
    </>
  );
}
