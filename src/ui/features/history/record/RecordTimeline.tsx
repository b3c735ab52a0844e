import type { FailoverRecord } from '../../../../contract/cluster/failover.ts';
import { formatDuration } from '../../../components/format.ts';
import { Panel } from '../../../components/layout/Panel.tsx';
import { StatusIcon } from '../../../components/status/Status.tsx';
import { fullTime } from '../../../components/time/moment.ts';
import { type RecordStep, type StepBar, stepBars, stepsOf } from './steps.ts';
import { texts } from './texts.ts';

const words = texts.timeline;

/**
 * The steps from the failure to the end, each with its time, and a bar as long as it took. Says so if a time was not
 * recorded.
 */
export function RecordTimeline({ record }: { record: FailoverRecord }) {
  const steps = stepsOf(record);
  const bars = stepBars(steps);
  return (
    <Panel title={words.title} summary={<span className="mm-dim">{words.legend}</span>}>
      <ol className="mm-timeline">
        {steps.map((step, index) => (
          <Step key={step.id} step={step} bar={bars[index] ?? null} />
        ))}
      </ol>
    </Panel>
  );
}

function Step({ step: { name, at, tookMs, gap }, bar }: { step: RecordStep; bar: StepBar | null }) {
  return (
    <li className="mm-timeline-step">
      <span className="mm-timeline-name">
        <StatusIcon tone={at !== null ? 'ok' : gap === words.notYet ? 'waiting' : 'unknown'} /> {name}
      </span>
      {at === null ? null : (
        <time dateTime={new Date(at).toISOString()} title={fullTime(at)} className="mm-figures">
          {clockTime(at)}
        </time>
      )}
      {tookMs === null ? null : <strong className="mm-figure">+ {formatDuration(tookMs)}</strong>}
      {bar === null ? null : (
        <span className="mm-bars">
          <span className="mm-bar-part" style={{ left: `${bar.from}%`, width: `${bar.width}%` }} />
        </span>
      )}
      {gap === null ? null : <span className="mm-dim mm-timeline-gap">{gap}</span>}
    </li>
  );
}

/** "03:12:08.4": the date is shown above. */
export function clockTime(at: number): string {
  const date = new Date(at);
  const two = (value: number) => String(value).padStart(2, '0');
  const tenth = Math.floor(date.getMilliseconds() / 100);
  return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}.${tenth}`;
}
