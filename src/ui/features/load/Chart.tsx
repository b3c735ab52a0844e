import { format } from 'date-fns';
import {
  Area,
  AreaChart,
  CartesianGrid,
  ReferenceLine,
  ResponsiveContainer,
  Tooltip,
  XAxis,
  YAxis,
} from 'recharts';
import type { LoadSpan } from '../../../contract/host-api/load.ts';
import { type LoadPoint, labelSide } from './loadSeries.ts';
import { texts } from './texts.ts';

/** An event, drawn as a line in the chart. */
export interface ChartMark {
  at: number;
  /** "failover" or "maintenance". */
  word: string;
}

interface ChartProps {
  title: string;
  now: string;
  points: LoadPoint[];
  span: LoadSpan;
  from: number;
  to: number;
  marks: readonly ChartMark[];
  dataKey: 'cpu' | 'memory';
  max: number;
  /** Drawn as a line: below it, the cluster can lose any host. */
  limit?: number;
  tick: (value: number) => string;
}

const timeFormats: Record<LoadSpan, string> = {
  hour: 'HH:mm',
  day: 'HH:mm',
  week: 'EEE HH:mm',
  month: 'd MMM',
};

const ticksOnAxis = 6;

export function Chart({ title, now, points, span, from, to, marks, dataKey, max, limit, tick }: ChartProps) {
  const text = { fill: 'var(--mm-chart-text)', fontSize: 11 };
  const ticks = Array.from(
    { length: ticksOnAxis },
    (_, index) => from + ((to - from) * index) / (ticksOnAxis - 1),
  );
  return (
    <figure className="mm-chart" aria-label={texts.chart(title, now)}>
      <figcaption>
        {title} <strong>{now}</strong>
      </figcaption>
      <ResponsiveContainer width="100%" height={150}>
        <AreaChart
          data={points}
          margin={{ top: 4, right: 24, bottom: 0, left: 0 }}
          accessibilityLayer={false}
        >
          <CartesianGrid stroke="var(--mm-chart-grid)" vertical={false} />
          <XAxis
            dataKey="at"
            type="number"
            domain={[from, to]}
            ticks={ticks}
            tickFormatter={(at: number) => format(at, timeFormats[span])}
            tick={text}
            stroke="var(--mm-chart-grid)"
          />
          <YAxis
            domain={[0, max]}
            ticks={[0, max / 2, max]}
            tickFormatter={tick}
            tick={text}
            stroke="var(--mm-chart-grid)"
            width={64}
          />
          <Tooltip
            isAnimationActive={false}
            labelFormatter={(at) => format(Number(at), 'd MMM, HH:mm')}
            formatter={(value) => [tick(Number(value)), title]}
            contentStyle={{ background: 'var(--mm-surface)', borderColor: 'var(--mm-border)' }}
          />
          {marks.map(({ at, word }) => (
            <ReferenceLine
              key={`${word} ${at}`}
              x={at}
              stroke="var(--mm-warning)"
              strokeDasharray="3 3"
              label={{ value: word, position: labelSide(at, from, to), ...text }}
            />
          ))}
          {limit === undefined ? null : (
            <ReferenceLine
              y={limit}
              stroke="var(--mm-ok)"
              strokeDasharray="6 3"
              label={{ value: texts.withSpare, position: 'insideTopRight', ...text }}
            />
          )}
          <Area
            dataKey={dataKey}
            type="linear"
            stroke="var(--mm-chart-line)"
            fill="var(--mm-chart-fill)"
            strokeWidth={1.5}
            isAnimationActive={false}
            dot={false}
            connectNulls={false}
          />
        </AreaChart>
      </ResponsiveContainer>
    </figure>
  );
}
