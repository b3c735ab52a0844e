import { useEffect, useMemo, useState } from 'react';
import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { selectEvents } from '../../../../health/site/events.ts';
import { selectFailovers } from '../../../../health/site/failovers.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { fullTime } from '../../../components/time/moment.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { eventStatus } from '../../history/eventWords.ts';
import { titleOf } from '../../history/failoverWords.ts';
import { outcomeTone } from '../../history/record/recordVms.ts';
import { texts as recordTexts } from '../../history/record/texts.ts';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/page.ts';
import { type StoryEntry, vmStory } from './vmStory.ts';

const words = texts.history;

const SHOWN = 20;

/** What happened to the VM: failovers, and events that name it. */
export function VmHistory({ cluster, row }: { cluster: Cluster; row: ShownVm }) {
  const events = useConsole(selectEvents)[cluster.key];
  const { records, error } = useFailoverRecords(cluster);
  const { uuid, name } = row;
  const story = useMemo(() => vmStory({ uuid, name }, events ?? [], records), [uuid, name, events, records]);
  return (
    <Panel
      title={words.title}
      actions={
        <a href={routeHref({ screen: 'cluster', key: cluster.key, tab: 'history' })}>{words.ofCluster}</a>
      }
    >
      {error === null ? null : <ErrorNotice error={error} />}
      {story.length === 0 ? <p className="mm-dim">{words.none}</p> : null}
      <ul className="mm-vm-story">
        {story.slice(0, SHOWN).map((one) => (
          <li key={one.kind === 'event' ? one.event.id : one.record.id}>
            <span className="mm-dim">
              {fullTime(one.at)} (<Age at={one.at} />)
            </span>
            <What one={one} clusterKey={cluster.key} />
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function What({ one, clusterKey }: { one: StoryEntry; clusterKey: string }) {
  if (one.kind === 'event') return <Status tone={eventStatus(one.event).tone}>{one.event.text}</Status>;
  const { vm, record } = one;
  const outcome = recordTexts.outcomes[vm.outcome];
  return (
    <span>
      <Status tone={outcomeTone[vm.outcome]}>
        {vm.host === undefined ? outcome : words.on(outcome, vm.host)}
      </Status>{' '}
      <a href={routeHref({ screen: 'failover', key: clusterKey, id: record.id })}>{titleOf(record)}</a>
    </span>
  );
}

/** Each record takes a request to the hosts, so only the latest are read. */
const LATEST = 10;

/** The records of the latest failovers of a cluster, as they arrive. `error`: why some are missing. */
function useFailoverRecords({ key, id: clusterId }: Cluster): {
  records: FailoverRecord[];
  error: ErrorInfo | null;
} {
  const call = useCall();
  const failovers = useConsole(selectFailovers)[key];
  // One line per failover, which changes when its record may have grown: until the failover ends, and
  // sometimes later. This is a string because it stays equal while nothing happens, although hosts keep
  // reporting their failovers.
  const stages = (failovers ?? [])
    .slice(0, LATEST)
    .map(({ id, state, counts }) => `${id} ${state} ${counts.running}`)
    .join('\n');
  const [records, setRecords] = useState<ReadonlyMap<string, FailoverRecord>>(new Map());
  const [error, setError] = useState<ErrorInfo | null>(null);
  useEffect(() => {
    if (clusterId === null) return undefined;
    let left = false;
    const read = async () => {
      for (const [id] of stages.matchAll(/^\S+/gm)) {
        const answer = await call('history.get', { clusterId, id });
        if (left) return;
        setRecords((known) => new Map(known).set(id, answer.record));
      }
      setError(null);
    };
    read().catch((thrown: unknown) => {
      if (!left) setError(toErrorInfo(thrown));
    });
    return () => {
      left = true;
    };
  }, [call, clusterId, stages]);
  return { records: [...records.values()], error };
}
