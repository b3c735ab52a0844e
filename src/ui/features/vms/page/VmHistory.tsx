import { useMemo } from 'react';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Age } from '../../../components/time/Age.tsx';
import { fullTime } from '../../../components/time/moment.ts';
import { routeHref } from '../../../routes/routes.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import type { Cluster } from '../../../store/selectors/clusters.ts';
import { selectEvents } from '../../../store/selectors/events.ts';
import type { VmRow } from '../../../store/selectors/vms.ts';
import { eventStatus } from '../../history/eventWords.ts';
import { titleOf } from '../../history/failoverWords.ts';
import { outcomeTone } from '../../history/record/recordVms.ts';
import { texts as recordTexts } from '../../history/record/texts.ts';
import { texts } from '../texts/page.ts';
import { useFailoverRecords } from './useFailoverRecords.ts';
import { type StoryEntry, vmStory } from './vmStory.ts';

const words = texts.history;

const SHOWN = 20;

/** What happened to the VM: failovers, and events that name it. */
export function VmHistory({ cluster, row }: { cluster: Cluster; row: VmRow }) {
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
