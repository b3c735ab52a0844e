import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import type { Incident, IncidentVm } from '../../../health/problems/incidents.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { useNow } from '../../components/time/clock.ts';
import { useAction } from '../../components/useAction.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

/** The hosts report the moves within seconds after a request. Without any report, the admin can ask again. */
const patienceMs = 20_000;

/** Moves VMs home, with a button for each host that is back. */
export function HomeButtons({ cluster, incident }: { cluster: Cluster; incident: Incident }) {
  const { stage, absent, vms, failover } = incident;
  if (stage !== 'over') return null;
  const away = vms.filter(({ state, home }) => state === 'away' && !absent.includes(home));
  const homes = [...new Set(away.map(({ home }) => home))].sort();
  return homes.map((home) => (
    <HomeButton
      key={home}
      cluster={cluster}
      home={home}
      vms={away.filter((vm) => vm.home === home)}
      since={failover?.begun ?? 0}
    />
  ));
}

interface HomeButtonProps {
  cluster: Cluster;
  home: string;
  vms: readonly IncidentVm[];
  /** Earlier moves belong to another incident. */
  since: number;
}

function HomeButton({ cluster, home, vms, since }: HomeButtonProps) {
  const call = useCall();
  const now = useNow();
  const sections = useConsole((state) => state.sections.failover);
  const [asked, setAsked] = useState<{ at: number; before: string } | null>(null);
  const host = cluster.hosts.find(({ name }) => name === home)?.host;
  // The list comes from the home host: it knows when it is back, and which of its VMs run elsewhere.
  const movedAway = sections[host?.id ?? '']?.movedAway ?? [];
  const uuids = vms.map(({ uuid }) => uuid).filter((uuid) => movedAway.some((moved) => moved.uuid === uuid));
  // The hosts that run the VMs move them. What a lost host reported last may never end.
  const moves = cluster.hosts
    .flatMap(({ host: one }) => (one?.freshness === 'live' ? (sections[one.id]?.moves ?? []) : []))
    .filter(({ reason, startedAt }) => reason === 'failback' && startedAt >= since)
    .filter((one) => one.vms.some(({ uuid }) => uuids.includes(uuid)));
  const seen = moves.map(({ startedAt }) => startedAt).join();
  const isAsked = asked !== null && asked.before === seen && now - asked.at < patienceMs;
  const isMoving = isAsked || moves.some(({ endedAt }) => endedAt === undefined);
  const stay = moves.flatMap((one) => one.vms).filter(({ uuid }) => uuids.includes(uuid));
  const move = useAction(async () => {
    if (cluster.id === null) return;
    await call('failback.start', { clusterId: cluster.id, node: home, uuids });
    setAsked({ at: now, before: seen });
  });
  if (cluster.id === null || host?.freshness !== 'live' || uuids.length === 0) return null;
  return (
    <div className="mm-finding-action">
      <Button
        variant="primary"
        size="sm"
        isDisabled={isMoving || move.pending}
        isLoading={isMoving || move.pending}
        onClick={() => void move.run()}
      >
        {isMoving ? texts.next.moving(home) : texts.next.moveHome(uuids.length, home)}
      </Button>
      {stay.map(({ uuid, name, reason }) =>
        isMoving || reason === undefined ? null : <p key={uuid}>{texts.next.notMoved(name, reason)}</p>,
      )}
      {move.error === null ? null : <ErrorNotice error={move.error} />}
    </div>
  );
}
