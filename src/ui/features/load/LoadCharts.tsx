import { ToggleGroup, ToggleGroupItem } from '@patternfly/react-core';
import { useState } from 'react';
import { type LoadSpan, loadSpanMs, loadSpans } from '../../../contract/host-api/load.ts';
import { formatBytes } from '../../../util/words.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { formatPercent } from '../../components/format.ts';
import { Panel } from '../../components/layout/Panel.tsx';
import { useNow } from '../../components/time/clock.ts';
import { Chart, type ChartMark } from './Chart.tsx';
import { chartPoints, currentSample, shareOfVcpus } from './loadSeries.ts';
import { texts } from './texts.ts';
import { type LoadSubject, useLoadHistory } from './useLoadHistory.ts';

/** The end of the time axis moves this often. */
const stepMs = 15_000;

interface LoadChartsProps {
  subject: LoadSubject;
  /** Set if the subject is a VM. */
  vcpus?: number;
  /** Bytes. */
  memoryMax: number;
  /** Bytes in use up to which a cluster has room for the VMs of its largest host. */
  memoryWithSpare?: number;
  /** Events in this time. */
  marks: readonly ChartMark[];
}

/** CPU and memory over an hour to a month, with the events of that time. */
export function LoadCharts({ subject, vcpus, memoryMax, memoryWithSpare, marks }: LoadChartsProps) {
  const [span, setSpan] = useState<LoadSpan>('hour');
  const { samples: measured, error } = useLoadHistory(subject, span);
  const samples =
    vcpus === undefined
      ? measured
      : measured.map((sample) => ({ ...sample, cpuPercent: shareOfVcpus(sample.cpuPercent, vcpus) }));
  const now = useNow(stepMs) + stepMs;
  const points = chartPoints(samples, span, now);
  const from = now - loadSpanMs[span].covers;
  const last = currentSample(samples, span, now - stepMs);
  const shared = { points, span, from, to: now, marks: marks.filter(({ at }) => at >= from) };
  return (
    <Panel
      title={texts.title}
      actions={
        <ToggleGroup aria-label={texts.span} isCompact>
          {loadSpans.map((each) => (
            <ToggleGroupItem
              key={each}
              text={texts.spans[each]}
              isSelected={span === each}
              onChange={() => setSpan(each)}
            />
          ))}
        </ToggleGroup>
      }
    >
      {error === null ? null : <ErrorNotice error={error} />}
      {points.length === 0 ? (
        <p className="mm-dim">{texts.collecting}</p>
      ) : (
        <div className="mm-charts">
          <Chart
            {...shared}
            title={texts.cpu}
            now={last === undefined ? '' : formatPercent(last.cpuPercent)}
            dataKey="cpu"
            max={100}
            tick={formatPercent}
          />
          <Chart
            {...shared}
            title={texts.memory}
            now={last === undefined ? '' : formatBytes(last.memoryUsed)}
            dataKey="memory"
            max={memoryMax}
            {...(memoryWithSpare === undefined ? {} : { limit: memoryWithSpare })}
            tick={formatBytes}
          />
        </div>
      )}
    </Panel>
  );
}
