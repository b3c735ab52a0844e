import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import type { FailoverSection } from '../../../../contract/host-api/hostState.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import { Meter } from '../../../components/Meter.tsx';
import { StaleBadge } from '../../../components/status/StaleBadge.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age, Since } from '../../../components/time/Age.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { moveStateTone, movesSummary, movesTitle } from '../moveWords.ts';
import { texts } from '../texts/index.ts';

const words = texts.moves;
const { columns } = words;

type Moves = NonNullable<FailoverSection['moves']>;

/** Finished migrations stay visible for this long. */
const SHOWN_MS = 3_600_000;

/** The VMs that a host is migrating, or has just migrated, one by one. The admin can stop this. */
export function MovesPanel({ host, clusterId }: { host: HostIdentity; clusterId: string | null }) {
  const moves = useConsole((state) => state.sections.failover[host.id]?.moves);
  const now = useNow();
  if (moves === undefined) return null;
  if (moves.endedAt !== undefined && now - moves.endedAt > SHOWN_MS) return null;
  return <Moves moves={moves} host={host} clusterId={clusterId} />;
}

interface MovesProps {
  moves: Moves;
  host: HostIdentity;
  clusterId: string | null;
}

function Moves({ moves, host, clusterId }: MovesProps) {
  const call = useCall();
  const cancel = useAction(async () => {
    if (clusterId !== null) await call('moves.cancel', { clusterId, node: host.name });
  });
  const live = host.freshness === 'live';
  const title = movesTitle(moves);
  const canCancel = moves.endedAt === undefined && !moves.cancelled && live && clusterId !== null;
  return (
    <Panel
      title={title}
      summary={
        <>
          <span>{movesSummary(moves)}</span>
          <span className="mm-dim">
            {moves.endedAt === undefined ? (
              <Since at={moves.startedAt} />
            ) : (
              <Age at={moves.endedAt} prefix={words.endedAt} />
            )}
          </span>
          {live ? null : <StaleBadge since={host.staleSince} />}
        </>
      }
      actions={
        canCancel ? (
          <Button variant="secondary" size="sm" isLoading={cancel.pending} onClick={() => void cancel.run()}>
            {words.stop}
          </Button>
        ) : null
      }
    >
      {cancel.error === null ? null : <ErrorNotice error={cancel.error} />}
      <DataTable label={title} rows={moves.vms.length} columns={[columns.vm, columns.to, columns.state]}>
        {moves.vms.map((vm) => (
          <MoveRow key={vm.uuid} vm={vm} ended={moves.endedAt !== undefined} />
        ))}
      </DataTable>
    </Panel>
  );
}

function MoveRow({ vm, ended }: { vm: Moves['vms'][number]; ended: boolean }) {
  const notMoved = ended && vm.state === 'waiting';
  return (
    <Tr>
      <Td dataLabel={columns.vm}>{vm.name}</Td>
      <Td dataLabel={columns.to}>{vm.to ?? <span className="mm-dim">–</span>}</Td>
      <Td dataLabel={columns.state}>
        <Status tone={notMoved ? 'off' : moveStateTone[vm.state]}>
          {notMoved ? words.notMoved : words.states[vm.state]}
        </Status>
        {vm.state === 'moving' && vm.percent !== undefined ? (
          <span className="mm-after">
            <Meter value={vm.percent} warnAt={101} label={words.moveOf(vm.name)} />
          </span>
        ) : null}
        {vm.reason === undefined ? null : <div className="mm-because">{vm.reason}</div>}
      </Td>
    </Tr>
  );
}
