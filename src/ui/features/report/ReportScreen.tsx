import { Bullseye, Button, FormSelect, FormSelectOption, Spinner } from '@patternfly/react-core';
import { format } from 'date-fns';
import { useState } from 'react';
import { type Logbook, localDay } from '../../../contract/backups/logbook.ts';
import { addDays, rangeOfMonth } from '../../../health/logbook/days.ts';
import { reportOf } from '../../../health/logbook/month.ts';
import { siteAbilities } from '../../../health/site/abilities.ts';
import { selectBackups } from '../../../health/site/backups.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { selectEvents } from '../../../health/site/events.ts';
import { selectFailovers } from '../../../health/site/failovers.ts';
import { minuteMs } from '../../../util/units.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Screen } from '../../components/layout/Screen.tsx';
import { NightLegend } from '../../components/nights/NightStrip.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useNow } from '../../components/time/clock.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { useBackupVms } from '../../store/useBackupVms.ts';
import { useLogbook } from '../../store/useLogbook.ts';
import { gapsOf } from './gaps.ts';
import { FailoversTable, UpdatesTable, VmTable } from './ReportTables.tsx';
import { texts } from './texts.ts';

/** This month and the twelve before it lie within the 400 days that hosts keep. */
function monthsUntil(today: string): string[] {
  const months = [today.slice(0, 7)];
  while (months.length < 13) months.push(addDays(`${months.at(-1)}-01`, -1).slice(0, 7));
  return months;
}

/** One printable page about a month, for a customer or an auditor. */
export function ReportScreen({ cluster }: { cluster: Cluster }) {
  const now = useNow(minuteMs);
  const today = localDay(now);
  const [month, setMonth] = useState(today.slice(0, 7));
  const { logbook, error, again } = useLogbook(cluster, rangeOfMonth(month));
  return (
    <div className="mm-report">
      <Screen
        title={texts.title(cluster.name, month)}
        context={texts.context}
        actions={
          <>
            <FormSelect aria-label={texts.month} value={month} onChange={(_event, value) => setMonth(value)}>
              {monthsUntil(today).map((each) => (
                <FormSelectOption key={each} value={each} label={texts.monthWord(each)} />
              ))}
            </FormSelect>
            <Button isDisabled={logbook === null} onClick={() => window.print()}>
              {texts.print}
            </Button>
          </>
        }
      >
        {error === null ? null : <ErrorNotice error={error} retry={{ label: texts.again, run: again }} />}
        {logbook === null && error === null ? (
          <Bullseye>
            <Spinner aria-label={texts.reading} />
          </Bullseye>
        ) : null}
        {logbook === null ? null : (
          <>
            <Month cluster={cluster} month={month} logbook={logbook} />
            <p className="mm-dim">
              {texts.made(format(now, 'd MMM yyyy, HH:mm'))} {texts.scope}
            </p>
          </>
        )}
      </Screen>
    </div>
  );
}

function Month({ cluster, month, logbook }: { cluster: Cluster; month: string; logbook: Logbook }) {
  const backups = useConsole(selectBackups)[cluster.key] ?? { rows: [], tasks: [] };
  const failovers = useConsole(selectFailovers)[cluster.key] ?? [];
  const events = useConsole(selectEvents)[cluster.key] ?? [];
  const report = reportOf(month, { logbook, backups, vms: useBackupVms(cluster).rows, failovers, events });
  const hasFailover = siteAbilities(cluster).failsOver;
  const gaps = gapsOf(month, report, logbook, hasFailover);
  return (
    <>
      <Panel title={texts.missing}>
        {gaps.length === 0 ? (
          <Status tone="ok">{texts.nothingMissing}</Status>
        ) : (
          <ul className="mm-report-gaps">
            {gaps.map(({ tone, text }, index) => (
              <li key={`${index} ${text}`}>
                <Status tone={tone}>{text}</Status>
              </li>
            ))}
          </ul>
        )}
      </Panel>
      <Panel title={texts.vms}>
        <VmTable vms={report.vms} />
        <NightLegend />
      </Panel>
      {hasFailover || report.failovers.length + report.drills.length > 0 ? (
        <>
          <Panel title={texts.failovers}>
            <FailoversTable failovers={report.failovers} label={texts.failovers} empty={texts.noFailovers} />
          </Panel>
          <Panel title={texts.drills}>
            <FailoversTable failovers={report.drills} label={texts.drills} empty={texts.noDrills} />
          </Panel>
        </>
      ) : null}
      <Panel title={texts.updates}>
        <UpdatesTable updates={report.updates} />
      </Panel>
    </>
  );
}
