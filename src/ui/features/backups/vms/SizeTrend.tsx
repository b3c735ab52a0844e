import { formatBytes } from '../../../../util/words.ts';
import { barsPath } from '../bars.ts';
import { texts } from '../texts/index.ts';
import { timesUsual } from './trend.ts';

const words = texts.vms;

/** What the latest backups of a VM stored, as small bars. `sizes`: oldest first. */
export function SizeTrend({ sizes }: { sizes: readonly number[] }) {
  const [least, most] = [Math.min(...sizes), Math.max(...sizes)];
  if (sizes.length < 2 || most === 0) return null;
  return (
    <svg
      className={timesUsual(sizes) === undefined ? 'mm-trend' : 'mm-trend mm-trend-unusual'}
      viewBox={`0 0 ${sizes.length} 1`}
      preserveAspectRatio="none"
      role="img"
      aria-label={words.trend(sizes.length, formatBytes(least), formatBytes(most))}
    >
      <title>{words.trend(sizes.length, formatBytes(least), formatBytes(most))}</title>
      <path d={barsPath(sizes.map((size) => Math.max(0.05, size / most)))} />
    </svg>
  );
}
