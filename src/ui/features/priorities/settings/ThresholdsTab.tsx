import { Button, Form, FormGroup, Slider } from '@patternfly/react-core';
import { useState } from 'react';
import {
  mostOvercommitPercent,
  type OverCpu,
  type Policy,
  type Thresholds,
} from '../../../../contract/cluster/policy.ts';
import { thresholdsOf } from '../../../../planner/figures.ts';
import { GiB } from '../../../../util/units.ts';
import { formatBytes } from '../../../../util/words.ts';
import { NumberField } from '../../../components/fields/NumberField.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { formatPercent } from '../../../components/format.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { loadOf, type PolicyHost } from '../members.ts';
import type { Change } from '../model/change.ts';
import { exceeds, ThresholdBar } from '../ThresholdBar.tsx';
import { texts } from '../texts/settings.ts';

interface ThresholdsTabProps {
  policy: Policy;
  hosts: PolicyHost[];
  readOnly: boolean;
  change: (change: Change) => void;
}

const words = texts.thresholds;

/** End of the cluster's slider if no host has reported its memory. */
const FALLBACK_MEMORY = 64 * GiB;

const toGiB = (bytes: number) => Math.round((bytes / GiB) * 100) / 100;
const stepOf = (maxGiB: number) => (maxGiB > 64 ? 1 : 0.5);

/** What every host must keep free, and the thresholds of single hosts, beside their current load. */
export function ThresholdsTab({ policy, hosts, readOnly, change }: ThresholdsTabProps) {
  const most = useConsole((state) =>
    Math.max(0, ...hosts.map((host) => loadOf(state, host)?.memoryTotal ?? 0)),
  );
  const { minFreeMemory, maxCpuPercent } = policy.thresholds.cluster;
  const set = (part: keyof Thresholds, value: number) =>
    change({ kind: 'set-threshold', host: null, part, value });
  const maxGiB = Math.ceil(toGiB(most === 0 ? FALLBACK_MEMORY : most));
  return (
    <div className="mm-prio-tab">
      <p className="mm-dim">{words.meaning}</p>
      <div className="mm-prio-thresholds">
        <span className="mm-prio-bars-head">{words.host}</span>
        <span className="mm-prio-bars-head">{words.memory}</span>
        <span className="mm-prio-bars-head">{words.cpu}</span>
        <strong>{words.allHosts}</strong>
        <ThresholdSlider
          label={words.memoryOfAll}
          value={toGiB(minFreeMemory)}
          max={maxGiB}
          step={stepOf(maxGiB)}
          unit="GiB"
          isDisabled={readOnly}
          onChange={(value) => set('minFreeMemory', Math.round(value * GiB))}
        />
        <ThresholdSlider
          label={words.cpuOfAll}
          value={maxCpuPercent}
          max={100}
          step={1}
          unit="%"
          isDisabled={readOnly}
          onChange={(value) => set('maxCpuPercent', value)}
        />
        {hosts.map((host) => (
          <HostThresholds key={host.name} host={host} policy={policy} readOnly={readOnly} change={change} />
        ))}
      </div>
      <OverCpuChoice value={policy.thresholds.overCpu} readOnly={readOnly} change={change} />
      <Form className="mm-form mm-prio-overcommit" onSubmit={(event) => event.preventDefault()}>
        <FormGroup label={words.overcommit} role="group" fieldId="overcommit">
          <p className="mm-dim">{words.overcommitMeaning}</p>
          <ThresholdSlider
            label={words.overcommitInPercent}
            value={policy.thresholds.overcommitPercent ?? 0}
            max={mostOvercommitPercent}
            step={5}
            unit="%"
            isDisabled={readOnly}
            onChange={(percent) => change({ kind: 'set-overcommit', percent })}
          />
        </FormGroup>
      </Form>
    </div>
  );
}

interface HostThresholdsProps {
  host: PolicyHost;
  policy: Policy;
  readOnly: boolean;
  change: (change: Change) => void;
}

function HostThresholds({ host, policy, readOnly, change }: HostThresholdsProps) {
  const { name } = host;
  const load = useConsole((state) => loadOf(state, host));
  const own = policy.thresholds.hosts[name] ?? {};
  const { minFreeMemory, maxCpuPercent } = thresholdsOf(policy, name);
  const total = load?.memoryTotal ?? 0;
  const maxGiB = Math.ceil(toGiB(total === 0 ? FALLBACK_MEMORY : total));
  const set = (part: keyof Thresholds, value: number | null) =>
    change({ kind: 'set-threshold', host: name, part, value });
  const share = (free: number) => (total === 0 ? 0 : ((total - free) / total) * 100);
  return (
    <>
      <span className="mm-prio-cut" title={name}>
        {name}
      </span>
      <div className="mm-prio-threshold">
        {load === undefined ? (
          <span className="mm-dim">{words.loadUnknown}</span>
        ) : (
          <LiveBar
            label={words.memoryNow(name)}
            used={share(load.memoryFree)}
            limit={share(minFreeMemory)}
            text={words.freeNow(formatBytes(load.memoryFree), formatBytes(total))}
          />
        )}
        <Override
          what={words.memoryValue(name)}
          isOwn={own.minFreeMemory !== undefined}
          inherited={words.inherited(formatBytes(minFreeMemory))}
          readOnly={readOnly}
          begin={() => set('minFreeMemory', minFreeMemory)}
          end={() => set('minFreeMemory', null)}
        />
        {own.minFreeMemory === undefined ? null : (
          <ThresholdSlider
            label={words.memoryOf(name)}
            value={toGiB(own.minFreeMemory)}
            max={maxGiB}
            step={stepOf(maxGiB)}
            unit="GiB"
            isDisabled={readOnly}
            onChange={(value) => set('minFreeMemory', Math.round(value * GiB))}
          />
        )}
      </div>
      <div className="mm-prio-threshold">
        {load === undefined ? (
          <span className="mm-dim">{words.loadUnknown}</span>
        ) : (
          <LiveBar
            label={words.cpuNow(name)}
            used={load.cpuPercent}
            limit={maxCpuPercent}
            text={words.inUse(formatPercent(load.cpuPercent))}
          />
        )}
        <Override
          what={words.cpuNow(name)}
          isOwn={own.maxCpuPercent !== undefined}
          inherited={words.inherited(formatPercent(maxCpuPercent))}
          readOnly={readOnly}
          begin={() => set('maxCpuPercent', maxCpuPercent)}
          end={() => set('maxCpuPercent', null)}
        />
        {own.maxCpuPercent === undefined ? null : (
          <ThresholdSlider
            label={words.cpuOf(name)}
            value={own.maxCpuPercent}
            max={100}
            step={1}
            unit="%"
            isDisabled={readOnly}
            onChange={(value) => set('maxCpuPercent', value)}
          />
        )}
      </div>
    </>
  );
}

interface OverrideProps {
  what: string;
  isOwn: boolean;
  inherited: string;
  readOnly: boolean;
  begin: () => void;
  end: () => void;
}

function Override({ what, isOwn, inherited, readOnly, begin, end }: OverrideProps) {
  return (
    <span className="mm-prio-override">
      <span className="mm-dim">{isOwn ? words.own : inherited}</span>
      {readOnly ? null : (
        <Button
          variant="link"
          isInline
          aria-label={isOwn ? words.asAllOf(what) : words.setOwnOf(what)}
          onClick={isOwn ? end : begin}
        >
          {isOwn ? words.asAll : words.setOwn}
        </Button>
      )}
    </span>
  );
}

interface LiveBarProps {
  label: string;
  /** Share in use now, 0 to 100. */
  used: number;
  /** Share in use that must not be exceeded. */
  limit: number;
  text: string;
}

/** What is in use now, and the line of the threshold. */
const LiveBar = ({ label, used, limit, text }: LiveBarProps) => (
  <span className="mm-prio-live">
    <ThresholdBar label={label} used={used} limit={limit} spoken={text} />
    <span className={exceeds(used, limit) ? 'mm-prio-over' : 'mm-dim'}>{text}</span>
  </span>
);

interface OverCpuChoiceProps {
  value: OverCpu;
  readOnly: boolean;
  change: (change: Change) => void;
}

/** What happens to a VM if hosts have enough memory for it, but none would stay below its CPU threshold. */
function OverCpuChoice({ value, readOnly, change }: OverCpuChoiceProps) {
  return (
    <Form className="mm-form" onSubmit={(event) => event.preventDefault()}>
      <RadioGroup label={words.overCpu}>
        {(['start', 'leave-down'] as const).map((way) => (
          <Radio
            key={way}
            {...words.overCpuOptions[way]}
            isDisabled={readOnly}
            isChecked={value === way}
            onChange={() => change({ kind: 'set-over-cpu', overCpu: way })}
          />
        ))}
      </RadioGroup>
    </Form>
  );
}

interface ThresholdSliderProps {
  label: string;
  /** In the unit of `unit`, like `max`. */
  value: number;
  max: number;
  step: number;
  unit: string;
  isDisabled: boolean;
  onChange: (value: number) => void;
}

/** A slider with a number field. */
function ThresholdSlider({ label, value, max, step, unit, isDisabled, onChange }: ThresholdSliderProps) {
  // A threshold that was set on the command line, or taken over from all hosts, may exceed a host's memory.
  const [atFirst] = useState(value);
  const most = Math.max(max, atFirst);
  return (
    <div className="mm-prio-slider">
      <Slider
        value={value}
        min={0}
        max={most}
        step={step}
        thumbAriaLabel={label}
        showBoundaries={false}
        isDisabled={isDisabled}
        onChange={(_event, next) => onChange(Math.min(most, next))}
      />
      <NumberField
        label={label}
        value={value}
        min={0}
        max={most}
        unit={unit}
        hasDecimals
        hasButtons={false}
        isDisabled={isDisabled}
        onChange={onChange}
      />
    </div>
  );
}
