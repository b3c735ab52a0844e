import { type HostIdentity } from '../../../../health/site/hosts.ts';
import { Pair } from '../../../components/layout/Pair.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { useGlance } from '../useGlance.ts';

const words = texts.system;

export function SystemPanel({ host }: { host: HostIdentity }) {
  const { glance } = useGlance(host);
  const system = useConsole((state) => state.sections.system[host.id]);
  if (system === undefined) {
    return (
      <Panel title={words.title}>
        <p>{glance?.system ?? words.none}</p>
      </Panel>
    );
  }
  return (
    <Panel title={words.title}>
      <dl className="mm-pairs">
        <Pair name={words.hostName}>{system.hostname}</Pair>
        <Pair name={words.distribution}>{system.distribution.prettyName}</Pair>
        <Pair name={words.kernel}>{system.kernel}</Pair>
        <Pair name={words.hypervisor}>
          {system.hypervisor.reachable ? (
            (system.hypervisor.version ?? system.hypervisor.kind)
          ) : (
            <Status tone="error">{texts.list.noHypervisor(system.hypervisor.kind)}</Status>
          )}
        </Pair>
        {host.freshness === 'live' ? (
          <Pair name={words.booted}>
            <Age at={system.bootedAt} />
          </Pair>
        ) : null}
        <dt>{words.machineId}</dt>
        <dd className="mm-code">{system.machineId}</dd>
      </dl>
    </Panel>
  );
}
