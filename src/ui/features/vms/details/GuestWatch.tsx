import type { GuestDeath } from '../../../../contract/vm/guestWatch.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import type { EsxiVm } from '../../../../health/site/vmware.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useAnswer } from '../../../components/useAnswer.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectPolicies } from '../../../store/selectors/policy.ts';
import { texts } from '../texts/guest.ts';

/** Whether Minime would notice that the guest hangs, and its screen when it last did. */
export function GuestWatch({ cluster, row }: { cluster: Cluster; row: VmRow }) {
  const rule = useConsole(selectPolicies)[cluster.key]?.policy.rules.vms[row.uuid];
  const { host, vm } = row.shown;
  if (!row.live || (vm.guest?.last === undefined && !isActive(vm.state))) return null;
  const { state = 'unknown', dead, last, notRestarted } = vm.guest ?? {};
  const isOff = dead === undefined && !isActive(vm.state);
  const isWatched = state === 'watched' && !isOff;
  const meaning =
    isWatched && rule?.whenHung === 'restart' ? texts.restarts : texts.states[isOff ? 'off' : state];
  return (
    <Panel title={texts.title}>
      <div className="mm-stack">
        {dead === undefined ? (
          <p>
            <Status tone={isWatched ? 'ok' : 'off'}>{isWatched ? texts.watched : texts.notWatched}</Status>{' '}
            {meaning}
          </p>
        ) : (
          <p>
            <Status tone="error">{texts.dead[dead.why]}</Status>{' '}
            {notRestarted === undefined ? texts.remedy : texts.notRestarted(notRestarted)}
          </p>
        )}
        {last === undefined || cluster.id === null ? null : (
          <figure className="mm-last-screen">
            <figcaption className="mm-dim">
              <Age at={last.at} prefix={last.hasPicture ? texts.pictured : texts.notPictured} />
            </figcaption>
            {last.hasPicture ? (
              <Picture clusterId={cluster.id} node={host.name} row={row} death={last} />
            ) : null}
          </figure>
        )}
      </div>
    </Panel>
  );
}

interface PictureProps {
  clusterId: string;
  node: string;
  row: VmRow;
  death: GuestDeath;
}

function Picture({ clusterId, node, row: { uuid, name }, death }: PictureProps) {
  const call = useCall();
  const { answer, error } = useAnswer(
    () => call('vm.lastScreen', { clusterId, node, uuid }),
    [clusterId, node, uuid, death.at].join(' '),
  );
  if (error !== null) return <ErrorNotice error={error} />;
  return answer ? <img src={`data:image/png;base64,${answer.png}`} alt={texts.screenOf(name)} /> : null;
}

export function VmwareGuestWatch({ vm: { power, heartbeat } }: { vm: EsxiVm }) {
  if (power !== 'on') return null;
  const { tone, word, meaning } = texts.vmware[heartbeat ?? 'none'];
  return (
    <Panel title={texts.title}>
      <p>
        <Status tone={tone}>{word}</Status> {meaning}
      </p>
    </Panel>
  );
}
