import { Button } from '@patternfly/react-core';
import { PlusCircleIcon, ServerIcon } from '@patternfly/react-icons';
import { useState } from 'react';
import { problemsOf, selectProblems } from '../../../health/problems/problems.ts';
import { canGrow } from '../../../health/site/abilities.ts';
import { selectClusters, selectFreeHosts } from '../../../health/site/clusters.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { FindingLine } from '../../components/findings/FindingLine.tsx';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { BackUpHostDialog } from '../backups/BackUpHostDialog.tsx';
import { texts as backupTexts } from '../backups/texts/index.ts';
import { refusal } from '../deploy/draft/eligibility.ts';
import { TryEmbeddedButton } from '../embedded/TryEmbeddedButton.tsx';
import { AddHostDialog } from '../host-connection/AddHostDialog.tsx';
import { texts as connectionTexts } from '../host-connection/texts.ts';
import { HostsTable } from './list/HostsTable.tsx';
import { linuxRow } from './list/inventoryHost.ts';
import { texts } from './texts/index.ts';

const words = texts.free;

export function FreeHostsScreen() {
  const hosts = useConsole(selectFreeHosts);
  const clusters = useConsole(selectClusters);
  const anyCluster = clusters.length > 0;
  const problems = problemsOf(useConsole(selectProblems), null);
  const [adding, setAdding] = useState(false);
  // Stays open while the host becomes a single host, and so leaves this list.
  const [settingUp, setSettingUp] = useState<{ host: HostIdentity; isRecovery: boolean } | null>(null);
  const canCluster = hosts.length + Number(clusters.some(canGrow)) > 1;
  const able = hosts.filter((host) => refusal(host, null, false) === null);
  return (
    <Screen
      title={anyCluster ? words.title : words.titleWithoutClusters}
      actions={
        <>
          <Button variant="secondary" icon={<PlusCircleIcon />} onClick={() => setAdding(true)}>
            {connectionTexts.add.title}
          </Button>
          {canCluster ? (
            <Button variant="primary" component="a" href={routeHref({ screen: 'deploy' })}>
              {words.deploy}
            </Button>
          ) : null}
        </>
      }
    >
      {problems.length === 0 ? null : (
        <Panel title={texts.problems.title}>
          <ul className="mm-findings">
            {problems.map((problem) => (
              <li key={problem.key}>
                <FindingLine finding={problem.finding} />
              </li>
            ))}
          </ul>
        </Panel>
      )}
      {hosts.length === 0 ? (
        <Nothing
          title={anyCluster ? words.allTaken : words.none}
          icon={ServerIcon}
          actions={
            <>
              {clusters.map(({ key, name }) => (
                <Button
                  key={key}
                  variant="primary"
                  component="a"
                  href={routeHref({ screen: 'cluster', key, tab: 'overview' })}
                >
                  {words.open(name)}
                </Button>
              ))}
              <Button variant={anyCluster ? 'secondary' : 'primary'} onClick={() => setAdding(true)}>
                {connectionTexts.add.title}
              </Button>
              {anyCluster ? null : <TryEmbeddedButton />}
            </>
          }
        >
          {anyCluster ? words.allTakenHint : words.noneHint}
        </Nothing>
      ) : (
        <div className="mm-panel mm-scroll-x">
          <HostsTable
            cluster={null}
            label={words.title}
            rows={hosts.map((host) => linuxRow({ name: host.name, host, member: null }, clusters))}
          />
        </div>
      )}
      {able.map((host) => (
        <Panel
          key={host.id}
          title={words.alone(host.name)}
          summary={<span className="mm-dim">{words.aloneHint}</span>}
          actions={
            <>
              <Button variant="secondary" size="sm" onClick={() => setSettingUp({ host, isRecovery: true })}>
                {backupTexts.singleHost.restore}
              </Button>{' '}
              <Button
                variant={canCluster ? 'secondary' : 'primary'}
                size="sm"
                onClick={() => setSettingUp({ host, isRecovery: false })}
              >
                {backupTexts.singleHost.backUp}
              </Button>
            </>
          }
        >
          {null}
        </Panel>
      ))}
      {settingUp === null ? null : <BackUpHostDialog {...settingUp} close={() => setSettingUp(null)} />}
      {adding ? <AddHostDialog close={() => setAdding(false)} /> : null}
    </Screen>
  );
}
