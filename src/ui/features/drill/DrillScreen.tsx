import { Button, FormGroup, FormSelect, FormSelectOption } from '@patternfly/react-core';
import { useId, useState } from 'react';
import type { RehearsedFailure } from '../../../contract/console-api/calls/clusterCalls.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { selectVmRows, vmRowsOf } from '../../../health/site/vms.ts';
import { runsNow, selectVmware } from '../../../health/site/vmware.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Nothing } from '../../components/layout/Nothing.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { useAction } from '../../components/useAction.ts';
import { kindOf } from '../../routes/site.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { texts as pauseTexts } from '../pause/texts.ts';
import { DrillDialog } from './DrillDialog.tsx';
import { RehearsalResult } from './RehearsalResult.tsx';
import { texts } from './texts.ts';

/** What would happen if a host failed: a dry run on the real cluster, or a drill that makes the host fail. */
export function DrillScreen({ cluster }: { cluster: Cluster }) {
  return (
    <Screen title={texts.title(cluster.name)} context={kindOf(cluster)}>
      {cluster.id === null ? (
        <Nothing title={texts.notManaged}>{texts.notManagedHint}</Nothing>
      ) : (
        <Drill cluster={cluster} clusterId={cluster.id} />
      )}
    </Screen>
  );
}

function Drill({ cluster, clusterId }: { cluster: Cluster; clusterId: string }) {
  const id = useId();
  const call = useCall();
  const rows = vmRowsOf(useConsole(selectVmRows), cluster.key);
  const vmware = useConsole((state) => selectVmware(state)[cluster.key]);
  const members = cluster.view.members.filter((member) => member.online).map(({ name }) => name);
  const guarded = (vmware?.hosts ?? []).filter(({ live, known }) => live && known.protected);
  const online = [...(siteAbilities(cluster).failsOver ? members : []), ...guarded.map(({ name }) => name)];
  const running = (name: string) =>
    (vmware?.vms.filter((vm) => vm.host.name === name && runsNow(vm)).length ?? 0) +
    rows.filter((row) => isActive(row.state) && row.runningOn.some((host) => host.name === name)).length;
  const [chosen, setChosen] = useState<string | null>(null);
  // A host stays selected if it goes down: the result and the open dialog are about this one.
  const target = chosen ?? online[0] ?? '';
  const esxi = vmware?.hosts.find(({ name }) => name === target);
  const canFence = esxi === undefined ? members.length > 1 : esxi.known.board !== undefined;
  const isOnline = online.includes(target);
  const hosts = isOnline || target === '' ? online : [...online, target];
  const [result, setResult] = useState<RehearsedFailure | null>(null);
  const [confirming, setConfirming] = useState(false);
  const { run, pending, error, clear } = useAction(async () => {
    setChosen(target);
    setResult(null);
    setResult(await call('drill.rehearse', { clusterId, target }));
  });
  const shown = result?.rehearsal.target === target ? result : null;
  return (
    <>
      {cluster.viewFrom.freshness === 'live' && cluster.view.quorate ? (
        <Panel title={texts.choice}>
          <div className="mm-stack">
            <div className="mm-bar mm-bar-fields">
              <FormGroup label={texts.host} fieldId={id}>
                <FormSelect
                  id={id}
                  className="mm-filter"
                  value={target}
                  isDisabled={pending}
                  onChange={(_event, value) => {
                    setChosen(value);
                    clear();
                  }}
                >
                  {hosts.map((name) => (
                    <FormSelectOption
                      key={name}
                      value={name}
                      label={online.includes(name) ? texts.option(name, running(name)) : texts.offline(name)}
                    />
                  ))}
                </FormSelect>
              </FormGroup>
              <Button isDisabled={pending || !isOnline} isLoading={pending} onClick={() => void run()}>
                {texts.dryRun}
              </Button>
              <Button
                variant="danger"
                isDisabled={pending || !isOnline || !canFence}
                onClick={() => {
                  setChosen(target);
                  setConfirming(true);
                }}
              >
                {texts.real}
              </Button>
            </div>
            <p className="mm-dim">
              {target === ''
                ? texts.esxi.none
                : esxi === undefined
                  ? texts.difference
                  : texts.esxi.difference(canFence)}
            </p>
          </div>
        </Panel>
      ) : cluster.view.pause !== undefined ? (
        <Nothing title={pauseTexts.panel.title}>{pauseTexts.noDrill}</Nothing>
      ) : (
        <Nothing title={texts.noQuorum}>{texts.noQuorumHint}</Nothing>
      )}
      {error === null ? null : <ErrorNotice error={error} />}
      <div role="status" className="mm-stack">
        {pending ? (
          esxi === undefined ? (
            texts.underWay
          ) : (
            texts.esxi.underWay
          )
        ) : shown === null ? null : (
          <RehearsalResult result={shown} isEsxi={esxi !== undefined} />
        )}
      </div>
      {confirming ? (
        <DrillDialog
          clusterId={clusterId}
          target={target}
          vms={running(target)}
          isEsxi={esxi !== undefined}
          close={() => setConfirming(false)}
        />
      ) : null}
    </>
  );
}
