import type { Repository } from '../../../../health/site/backups.ts';
import { hourMs } from '../../../../util/units.ts';
import { formatBytes } from '../../../../util/words.ts';
import { useNow } from '../../../components/time/clock.ts';
import { SmallChart } from '../SmallChart.tsx';
import { texts } from '../texts/index.ts';
import { curveOf, daysLeft } from './forecast.ts';

const words = texts.repositories;

/** How full a repository was, and how full it will be. Empty until it has been watched for some days. */
export function UseChart({ repository }: { repository: Repository }) {
  // The picture changes by the day.
  const now = useNow(hourMs);
  const points = curveOf(repository, now);
  const days = daysLeft(repository);
  const [first, last] = [points[0], points.at(-1)];
  const { name, size: capacity } = repository;
  if (first === undefined || last === undefined || capacity === undefined) return null;
  return (
    <SmallChart
      label={words.useOverTime(name, formatBytes(first.used ?? 0))}
      points={points}
      from={first.at}
      to={last.at}
      top={capacity * 1.05}
      dataKey="used"
      expectedKey="expected"
      limit={capacity}
    >
      <div className="mm-rate-limit">{words.capacity(formatBytes(capacity))}</div>
      {days === undefined ? null : <div>{words.fullOn(days, now)}</div>}
    </SmallChart>
  );
}
