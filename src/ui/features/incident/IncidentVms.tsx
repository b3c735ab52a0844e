import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { Incident, IncidentVm } from '../../../health/problems/incidents.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { Bounded } from '../../components/lists/Bounded.tsx';
import { Status, type Tone } from '../../components/status/Status.tsx';
import { useNow } from '../../components/time/clock.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { selectVmActions } from '../../store/selectors/vmActions.ts';
import { DownVms } from '../problems/DownVms.tsx';
import { StartOnDialog } from '../vms/actions/StartOnDialog.tsx';
import { VmProblems } from '../vms/actions/VmProblems.tsx';
import { useInventory } from '../vms/rows/inventory.ts';
import { VmName } from '../vms/VmName.tsx';
import { texts } from './texts.ts';

const words = texts.vms;

interface IncidentVmsProps {
  cluster: Cluster;
  incident: Incident;
}

/** VMs of an incident that do not run, each with the reason and a way to start it. */
export function IncidentVms({ cluster, incident }: IncidentVmsProps) {
  const [starting, setStarting] = useState<IncidentVm | null>(null);
  return (
    <>
      <LeftVms cluster={cluster} incident={incident} start={setStarting} />
      {/* The dialog stays open while the cluster itself tries the VM again and the list is empty. */}
      {cluster.id === null || starting === null || starting.holder === null ? null : (
        <StartOnDialog
          clusterId={cluster.id}
          vm={{ node: starting.holder, uuid: starting.uuid, name: starting.name }}
          close={() => setStarting(null)}
        />
      )}
    </>
  );
}

interface LeftVmsProps extends IncidentVmsProps {
  start: (vm: IncidentVm) => void;
}

function LeftVms({ cluster, incident: { vms, stage }, start }: LeftVmsProps) {
  const all = useInventory(cluster.key);
  const doing = useConsole(selectVmActions);
  // VMs that only wait for their turn are counted in the headline.
  const left = vms
    .map((vm) =>
      doing.get(vm.uuid) === 'start' && (vm.state === 'down' || vm.state === 'ruled')
        ? { ...vm, state: 'starting' as const }
        : vm,
    )
    .filter(
      ({ state, why }) =>
        state === 'down' ||
        state === 'ruled' ||
        (state === 'starting' && stage === 'over') ||
        (state === 'waiting' && why !== undefined),
    );
  if (cluster.id === null) return null;
  const missed = left.filter(({ state, isGivenUp }) => state === 'down' && !isGivenUp);
  const uuids = new Set(left.map(({ uuid }) => uuid));
  return (
    <>
      {left.length === 0 ? null : (
        <Bounded rows={left.length} label={words.title}>
          <ul className="mm-incident-vms" aria-label={words.title}>
            {left.map((vm) => (
              <li key={vm.uuid}>
                <strong>
                  <VmName clusterKey={cluster.key} vm={vm} />
                </strong>
                <Standing vm={vm} aheadMs={cluster.viewFrom.connection.clockAheadMs ?? 0} />
                {vm.holder === null || vm.state === 'starting' || vm.state === 'waiting' ? null : (
                  <Button
                    variant="secondary"
                    size="sm"
                    aria-label={words.startOnOf(vm.name)}
                    onClick={() => start(vm)}
                  >
                    {words.startOn}
                  </Button>
                )}
              </li>
            ))}
          </ul>
        </Bounded>
      )}
      <VmProblems rows={all.filter(({ uuid }) => uuids.has(uuid))} />
      <DownVms
        clusterId={cluster.id}
        clusterKey={cluster.key}
        vms={missed}
        isOffered={stage === 'over' && missed.length > 0}
      />
    </>
  );
}

const tones: Partial<Record<IncidentVm['state'], Tone>> = {
  down: 'error',
  ruled: 'off',
  starting: 'working',
  waiting: 'waiting',
};

/** Some reasons already end with a full stop. */
const asSentence = (text: string): string => `${text.replace(/\.$/, '')}.`;

/** The record lists any further reasons. */
const mostReasons = 3;

/** `aheadMs`: by how much the clocks of the hosts are ahead. */
function Standing({ vm: { state, on, reasons, why }, aheadMs }: { vm: IncidentVm; aheadMs: number }) {
  const leftS = Math.round(((why?.until ?? 0) - useNow() - aheadMs) / 1000);
  const cause =
    why === undefined
      ? reasons.slice(0, mostReasons).map(asSentence).join(' ')
      : words.more(why.cause, leftS);
  const text =
    state === 'starting'
      ? on === undefined
        ? words.starting
        : words.startingOn(on)
      : state === 'ruled'
        ? words.byRule
        : cause || words.noReason;
  return (
    <span className="mm-incident-why">
      <Status tone={tones[state] ?? 'unknown'}>{text}</Status>
      {state === 'down' && why?.remedy !== undefined ? (
        <div className="mm-indent mm-dim">{why.remedy}</div>
      ) : null}
    </span>
  );
}
