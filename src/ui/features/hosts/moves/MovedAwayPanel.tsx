import { Button } from '@patternfly/react-core';
import { Table, Tbody, Td, Th, Thead, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Bounded } from '../../../components/lists/Bounded.tsx';
import { StaleBadge } from '../../../components/status/StaleBadge.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { useAction } from '../../../components/useAction.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';
import { useMaintenance } from '../useMaintenance.ts';

const words = texts.away;
const { columns } = words;

interface MovedAwayPanelProps {
  host: HostIdentity;
  clusterKey: string;
  clusterId: string;
}

/**
 * VMs of a host that run elsewhere since a failover or a migration. The admin selects which ones to migrate
 * home live.
 */
export function MovedAwayPanel({ host, clusterKey, clusterId }: MovedAwayPanelProps) {
  const call = useCall();
  const away = useConsole((state) => state.sections.failover[host.id]?.movedAway) ?? [];
  const moving = useConsole((state) => {
    const moves = state.sections.failover[host.id]?.moves;
    return moves !== undefined && moves.endedAt === undefined;
  });
  const maintenance = useMaintenance(clusterKey, host.name);
  const [left, setLeft] = useState<ReadonlySet<string>>(new Set());
  const chosen = away.filter(({ uuid }) => !left.has(uuid)).map(({ uuid }) => uuid);
  const failback = useAction(() => call('failback.start', { clusterId, node: host.name, uuids: chosen }));
  if (away.length === 0) return null;
  const live = host.freshness === 'live';
  const obstacle = obstacleOf({ name: host.name, live, moving, maintenance });
  const choose = (uuid: string, isChosen: boolean) => {
    const next = new Set(left);
    if (isChosen) next.delete(uuid);
    else next.add(uuid);
    setLeft(next);
  };
  return (
    <Panel
      title={words.title}
      summary={live ? null : <StaleBadge since={host.staleSince} />}
      actions={
        <Button
          variant="secondary"
          size="sm"
          isDisabled={obstacle !== null || chosen.length === 0 || failback.pending}
          isLoading={failback.pending}
          onClick={() => void failback.run()}
        >
          {words.moveHome(chosen.length)}
        </Button>
      }
    >
      {failback.error === null ? null : <ErrorNotice error={failback.error} />}
      <p className="mm-dim">{obstacle ?? words.hint}</p>
      <Bounded rows={away.length} label={words.list}>
        <Table aria-label={words.table(host.name)} variant="compact">
          <Thead>
            <Tr>
              <Th className="mm-narrow">
                <Checkbox
                  aria-label={words.chooseAll}
                  isChecked={chosen.length === away.length ? true : chosen.length === 0 ? false : null}
                  onChange={(isChosen) => setLeft(new Set(isChosen ? [] : away.map(({ uuid }) => uuid)))}
                />
              </Th>
              <Th>{columns.vm}</Th>
              <Th>{columns.on}</Th>
              <Th>{columns.since}</Th>
            </Tr>
          </Thead>
          <Tbody>
            {away.map(({ uuid, name, to, at }) => (
              <Tr key={uuid}>
                <Td>
                  <Checkbox
                    aria-label={words.choose(name)}
                    isChecked={!left.has(uuid)}
                    onChange={(isChosen) => choose(uuid, isChosen)}
                  />
                </Td>
                <Td dataLabel={columns.vm}>{name}</Td>
                <Td dataLabel={columns.on}>{to}</Td>
                <Td dataLabel={columns.since}>
                  <Age at={at} />
                </Td>
              </Tr>
            ))}
          </Tbody>
        </Table>
      </Bounded>
    </Panel>
  );
}

interface Circumstances {
  name: string;
  live: boolean;
  moving: boolean;
  maintenance: number | null;
}

/** Why VMs cannot be moved home now. Null if they can. */
function obstacleOf({ name, live, moving, maintenance }: Circumstances): string | null {
  if (!live) return words.notConnected(name);
  if (maintenance !== null) return words.inMaintenance(name);
  return moving ? words.othersMove : null;
}
