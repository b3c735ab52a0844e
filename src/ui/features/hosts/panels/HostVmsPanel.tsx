import { Td, Tr } from '@patternfly/react-table';
import type { Vm } from '../../../../contract/host-api/hostState.ts';
import { isOutdated } from '../../../../contract/vm/copies.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { firstOf, formatBytes } from '../../../../util/words.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { copyStatus } from '../../copies/copyStatus.ts';
import { CopyAge } from '../../copies/OtherCopies.tsx';
import { useInventory } from '../../vms/rows/inventory.ts';
import type { ShownVm } from '../../vms/rows/shownVm.ts';
import { texts as states } from '../../vms/texts/states.ts';
import { VmCpu } from '../../vms/VmCpu.tsx';
import { VmName } from '../../vms/VmName.tsx';
import { vmStatus } from '../../vms/vmWords.ts';
import { texts } from '../texts/index.ts';
import { useGlance } from '../useGlance.ts';

const words = texts.vms;
const { columns } = words;

/** Number of VMs shown here. A link leads to all of them. */
const SHOWN = 50;

export function HostVmsPanel({ host, clusterKey }: { host: HostIdentity; clusterKey: string | null }) {
  const vms = useConsole((state) => state.sections.vms[host.id]?.vms);
  const { glance, problem } = useGlance(host);
  const glanced = glance?.vms?.map(({ name, isRunning }) => (isRunning ? words.running(name) : name));
  const live = host.freshness === 'live';
  const onKvm = useInventory(clusterKey ?? '').filter(
    ({ kvm, copy }) => kvm !== undefined && !isOutdated({ copy }),
  );
  const rows = new Map(onKvm.map((row) => [row.uuid, row] as const));
  return (
    <Panel
      title={words.title}
      summary={
        clusterKey === null ? null : (
          <a href={routeHref({ screen: 'cluster', key: clusterKey, tab: 'vms' })}>{words.all}</a>
        )
      }
    >
      {vms === undefined ? (
        <p>
          {glanced === undefined ? `${words.notSetUp} ${problem}` : firstOf(glanced, SHOWN) || words.none}
        </p>
      ) : vms.length === 0 ? (
        <p className="mm-dim">{words.none}</p>
      ) : (
        <DataTable
          label={words.table(host.name)}
          columns={[
            columns.name,
            columns.state,
            columns.memory,
            columns.vcpus,
            columns.cpu,
            columns.protection,
          ]}
        >
          {vms.slice(0, SHOWN).map((vm) => (
            <Tr key={vm.uuid}>
              <Td dataLabel={columns.name}>
                <VmName clusterKey={clusterKey} vm={vm} />
              </Td>
              <Td dataLabel={columns.state}>
                <State vm={vm} isLive={live} row={rows.get(vm.uuid)?.kvm} />
                <CopyAge copy={vm.copy} />
              </Td>
              <Td dataLabel={columns.memory}>{formatBytes(vm.memory)}</Td>
              <Td dataLabel={columns.vcpus}>{vm.vcpus}</Td>
              <Td dataLabel={columns.cpu}>
                <VmCpu vm={{ ...vm, reporterId: host.id, live: host.freshness === 'live' }} />
              </Td>
              <Td dataLabel={columns.protection}>
                <Protection row={isOutdated(vm) ? undefined : rows.get(vm.uuid)} />
              </Td>
            </Tr>
          ))}
        </DataTable>
      )}
      {vms !== undefined && vms.length > SHOWN ? (
        <p className="mm-dim">{words.more(vms.length - SHOWN)}</p>
      ) : null}
    </Panel>
  );
}

/** If this host does not answer, another one may have the VM by now. */
function State({ vm, isLive, row }: { vm: Vm; isLive: boolean; row: VmRow | undefined }) {
  const { tone, word } = vmStatus(vm);
  if (isLive) return <Status tone={tone}>{word}</Status>;
  if (vm.copy !== undefined) return <Status tone="unknown">{copyStatus(vm.copy, false).word}</Status>;
  const [there] = row?.live === true ? row.runningOn : [];
  return there === undefined ? (
    <Status tone="unknown">{texts.was(word)}</Status>
  ) : (
    <Status tone="ok">{states.runningOn(there.name)}</Status>
  );
}

/** The same verdict as in the VM table: the host alone does not know what the quorum disk holds. */
function Protection({ row }: { row: ShownVm | undefined }) {
  if (row === undefined || row.views.down) return null;
  const { tone, word } = row.protection;
  return <Status tone={tone}>{word}</Status>;
}
