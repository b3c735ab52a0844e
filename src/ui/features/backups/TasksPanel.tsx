import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useState } from 'react';
import type { TaskRow } from '../../../health/site/backups.ts';
import { formatBytes } from '../../../util/words.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { formatSpan } from '../../components/format.ts';
import { HostName } from '../../components/HostName.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { DataTable } from '../../components/lists/DataTable.tsx';
import { Meter } from '../../components/Meter.tsx';
import { Status } from '../../components/status/Status.tsx';
import { Age, Since } from '../../components/time/Age.tsx';
import { useNow } from '../../components/time/clock.ts';
import { useAction } from '../../components/useAction.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { taskTitle, taskWords } from './backupWords.ts';
import { SmallChart } from './SmallChart.tsx';
import { texts } from './texts/index.ts';

const words = texts.tasks;
const { columns } = words;

/** Finished tasks that an admin requested, or that failed, stay visible for this long. */
const keptMs = 3_600_000;
const shownAtFirst = 5;

/** Backup tasks that are queued, running or recently finished. */
export function TasksPanel({ clusterId, tasks }: { clusterId: string; tasks: readonly TaskRow[] }) {
  const now = useNow();
  const [all, setAll] = useState(false);
  // Those that run come first, or a night's queue would hide them.
  const open = tasks
    .filter(({ endedAt }) => endedAt === undefined)
    .sort((one, other) => Number(other.state === 'running') - Number(one.state === 'running'));
  const told = tasks.filter(
    ({ endedAt, by, state }) =>
      endedAt !== undefined && (by !== undefined || state === 'failed') && now - endedAt < keptMs,
  );
  const shown = all ? [...open, ...tasks.filter(({ endedAt }) => endedAt !== undefined)] : [...open, ...told];
  if (shown.length === 0) return null;
  const rows = all ? shown : shown.slice(0, shownAtFirst);
  const running = open.filter(({ state }) => state === 'running').length;
  return (
    <Panel
      title={words.title}
      summary={
        <span className="mm-dim">
          {open.length === 0 ? words.idle : words.summary(running, open.length - running)}
        </span>
      }
      actions={
        rows.length < tasks.length || all ? (
          <Button variant="link" isInline onClick={() => setAll(!all)}>
            {all ? words.fewer : words.all(tasks.length)}
          </Button>
        ) : null
      }
    >
      <DataTable
        label={words.title}
        rows={rows.length}
        columns={[[columns.task, 20], [columns.host, 15], columns.state, [columns.actions, 'actions']]}
      >
        {rows.map((task) => (
          <TaskLine key={task.id} clusterId={clusterId} task={task} />
        ))}
      </DataTable>
    </Panel>
  );
}

function TaskLine({ clusterId, task }: { clusterId: string; task: TaskRow }) {
  const call = useCall();
  const cancel = useAction(() => call('backups.cancel', { clusterId, node: task.host.name, id: task.id }));
  const { vm, state, by, waitsFor, result, warnings = [], error, host, endedAt } = task;
  const { tone, word } = taskWords[state];
  return (
    <Tr className={host.freshness === 'live' ? '' : 'mm-stale'}>
      <Td dataLabel={columns.task}>
        {words.task(taskTitle(task), vm.name)}
        {by === undefined || by === '' ? null : <div className="mm-dim">{words.requestedBy(by)}</div>}
      </Td>
      <Td dataLabel={columns.host}>
        <HostName name={host.name} />
      </Td>
      <Td dataLabel={columns.state}>
        <Status tone={tone}>{word}</Status>
        <span className="mm-after">
          {state === 'running' ? <Running task={task} /> : null}
          {endedAt === undefined ? null : (
            <span className="mm-dim">
              <Age at={endedAt} />
            </span>
          )}
        </span>
        <RateChart task={task} />
        {waitsFor === undefined ? null : <div className="mm-because">{waitsFor}</div>}
        {result === undefined ? null : <div className="mm-because">{result}</div>}
        {error === undefined ? null : (
          <div className="mm-because">{[error.message, error.remedy].filter(Boolean).join(' ')}</div>
        )}
        {warnings.length === 0 ? null : (
          <div className="mm-because">
            <Status tone="warning">{warnings.join(' ')}</Status>
          </div>
        )}
        {cancel.error === null ? null : <ErrorNotice error={cancel.error} />}
      </Td>
      <Td dataLabel={columns.actions} modifier="fitContent">
        {endedAt === undefined ? (
          <Button
            variant="link"
            isInline
            isLoading={cancel.pending}
            aria-label={words.cancelTask(taskTitle(task), vm.name)}
            onClick={() => void cancel.run()}
          >
            {words.cancel}
          </Button>
        ) : null}
      </Td>
    </Tr>
  );
}

function Running({ task: { kind, vm, share, rate, startedAt = 0 } }: { task: TaskRow }) {
  const now = useNow();
  if (share === undefined || share === 0) {
    return (
      <span className="mm-dim">
        <Since at={startedAt} />
      </span>
    );
  }
  const left = ((now - startedAt) * (1 - share)) / share;
  return (
    <>
      <Meter value={100 * share} warnAt={101} label={words.progress(vm.name)} />
      <span className="mm-dim mm-after">
        {/* What a test boot reads is not counted. */}
        {rate === undefined || kind === 'test-boot' ? '' : `${words.rate(formatBytes(rate))}, `}
        {words.left(formatSpan(left))}
      </span>
    </>
  );
}

/** Read rate of a task since it began, as seen by this console. Empty if there is too little to draw. */
function RateChart({ task }: { task: TaskRow }) {
  const { id, host, vm, limit, startedAt = 0, endedAt } = task;
  const points = useConsole((state) => state.taskRates[host.id]?.[id]) ?? [];
  const highest = Math.max(0, ...points.map(({ rate }) => rate));
  const last = points.at(-1);
  if (points.length < 2 || last === undefined || highest === 0) return null;
  return (
    <SmallChart
      label={words.rates(vm.name, words.rate(formatBytes(highest)))}
      points={points}
      from={startedAt}
      to={endedAt ?? last.at}
      top={Math.max(highest, limit ?? 0) * 1.1}
      dataKey="rate"
      limit={limit}
    >
      <div>{words.highest(words.rate(formatBytes(highest)))}</div>
      {limit === undefined ? null : (
        <div className="mm-rate-limit">{words.limit(words.rate(formatBytes(limit)))}</div>
      )}
    </SmallChart>
  );
}
