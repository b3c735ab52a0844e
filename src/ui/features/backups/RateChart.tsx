import { formatBytes } from '../../../util/words.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import type { TaskRow } from '../../store/selectors/backups.ts';
import { SmallChart } from './SmallChart.tsx';
import { texts } from './texts/index.ts';

const words = texts.tasks;

/** Read rate of a task since it began, as seen by this console. Empty if there is too little to draw. */
export function RateChart({ task }: { task: TaskRow }) {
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
