import { Button, Spinner } from '@patternfly/react-core';
import { useEffect } from 'react';
import type { EmbeddedSite } from '../../../contract/console-api/embedded.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';

import { Nothing } from '../../components/layout/Nothing.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useAction } from '../../components/useAction.ts';
import { routeHref } from '../../routes/routes.ts';
import { navigate } from '../../routes/useRoute.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { selectEmbeddedClusters } from '../../store/selectors/embedded.ts';
import { BreakPanel } from './BreakPanel.tsx';
import { powerWords } from './breakages.ts';
import { EmbeddedLabel } from './EmbeddedLabel.tsx';
import { RemoveEmbeddedDialog } from './RemoveEmbeddedDialog.tsx';
import { TryEmbeddedButton } from './TryEmbeddedButton.tsx';
import { texts } from './texts.ts';

const words = texts.screen;

/**
 * The embedded cluster while it has no overview yet: not created, starting, failed, or without high
 * availability. Otherwise leads to its overview.
 */
export function EmbeddedScreen() {
  const site = useConsole((state) => state.embedded);
  const cluster = useConsole(selectEmbeddedClusters)[0]?.key ?? null;
  const state = site?.state;
  useEffect(() => {
    if (cluster !== null && (state === 'running' || state === 'starting')) {
      navigate({ screen: 'cluster', key: cluster, tab: 'overview' });
    }
  }, [cluster, state]);
  const bare = site?.bare === true && state === 'running';
  const actions = (
    <>
      <DialogButton text={words.removeHosts}>{removal}</DialogButton>
      <Button variant="primary" component="a" href={routeHref({ screen: 'deploy' })}>
        {words.deploy}
      </Button>
    </>
  );
  return (
    <Screen
      title={bare ? words.hosts : words.cluster}
      status={<EmbeddedLabel />}
      actions={bare ? actions : undefined}
    >
      {site === null ? (
        <Nothing title={words.none} actions={<TryEmbeddedButton />}>
          {words.noneHint}
        </Nothing>
      ) : site.state === 'failed' ? (
        <Failed site={site} />
      ) : bare ? (
        <Bare site={site} />
      ) : (
        <Progress site={site} />
      )}
    </Screen>
  );
}

/** The hosts and VMs run, but high availability is not deployed. */
function Bare({ site }: { site: EmbeddedSite }) {
  return (
    <Panel title={words.bare}>
      <div className="mm-stack">
        <p>{words.bareHint(site.hosts.length, site.vms.length)}</p>
        <p>{words.bareBreak}</p>
        <BreakPanel site={site} clusterId={site.clusters[0]?.id ?? ''} isDeployed={false} />
      </div>
    </Panel>
  );
}

function Progress({ site }: { site: EmbeddedSite }) {
  const up = site.hosts.filter(({ power }) => power === 'on').length;
  return (
    <Panel
      title={site.state === 'removing' ? words.beingRemoved : words.starting}
      summary={<Spinner size="md" aria-label={words.working} />}
    >
      {site.hosts.length === 0 ? (
        <p>{words.creating(site.folder)}</p>
      ) : (
        <p>
          {words.hostsOn(up, site.hosts.length)} {site.bare ? words.thenDeploy : words.thenOverview}
        </p>
      )}
      <ul className="mm-lines">
        {site.hosts.map(({ name, power }) => (
          <li key={name}>
            <Status tone={powerWords[power].tone}>{words.hostPower(name, powerWords[power].word)}</Status>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function Failed({ site }: { site: EmbeddedSite }) {
  const call = useCall();
  const again = useAction(() => call('embedded.start', {}));
  const error = again.error ?? site.error ?? null;
  return (
    <>
      <ErrorNotice error={error} retry={{ label: words.startAgain, run: () => void again.run() }} />
      <p>
        <DialogButton text={texts.remove.action} isDanger>
          {removal}
        </DialogButton>
      </p>
    </>
  );
}

const removal = (close: () => void) => <RemoveEmbeddedDialog close={close} />;
