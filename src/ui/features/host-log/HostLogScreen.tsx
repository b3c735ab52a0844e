import {
  Button,
  FormSelect,
  FormSelectOption,
  SearchInput,
  ToggleGroup,
  ToggleGroupItem,
} from '@patternfly/react-core';
import { useDeferredValue, useMemo, useState } from 'react';
import { type LogQuery, logGroups, logPriorities, logTimes } from '../../../contract/host-api/hostLog.ts';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { download } from '../../components/lists/download.ts';
import { Status } from '../../components/status/Status.tsx';
import { HostToolScreen } from '../hosts/HostToolScreen.tsx';
import { LogTable } from './LogTable.tsx';
import { logText, matchesWords } from './logWords.ts';
import { texts } from './texts.ts';
import { useHostLog } from './useHostLog.ts';

export function HostLogScreen({ hostId }: { hostId: string }) {
  return (
    <HostToolScreen hostId={hostId} tool="log" simulated={texts.notForEmbedded}>
      {(host) => <HostLogView host={host} />}
    </HostToolScreen>
  );
}

/** Follows the journal of a host. */
function HostLogView({ host }: { host: HostIdentity }) {
  const [query, setQuery] = useState<LogQuery>({ group: 'important', priority: 6, since: 'day' });
  const [filter, setFilter] = useState('');
  const [isNewestFirst, setNewestFirst] = useState(true);
  const words = useDeferredValue(filter);
  const { lines, error, isOpen } = useHostLog(host.id, query);
  const found = useMemo(() => lines.filter((line) => matchesWords(line, words)), [lines, words]);
  const save = () =>
    download({
      name: `${host.name}-${new Date().toISOString().slice(0, 19).replaceAll(':', '-')}.log`,
      type: 'text/plain',
      text: logText(found),
    });
  return (
    <>
      <div className="mm-bar">
        <Choice
          label={texts.group}
          words={texts.groups}
          options={logGroups}
          value={query.group}
          onChange={(group) => setQuery({ ...query, group })}
        />
        <Choice
          label={texts.priority}
          words={texts.priorities}
          options={logPriorities}
          value={query.priority}
          onChange={(priority) => setQuery({ ...query, priority })}
        />
        <Choice
          label={texts.time}
          words={texts.times}
          options={logTimes}
          value={query.since}
          onChange={(since) => setQuery({ ...query, since })}
        />
        <SearchInput
          aria-label={texts.filter}
          placeholder={texts.filterHint}
          value={filter}
          onChange={(_event, value) => setFilter(value)}
          onClear={() => setFilter('')}
          className="mm-log-filter"
        />
        <ToggleGroup aria-label={texts.order}>
          <ToggleGroupItem
            text={texts.newestFirst}
            isSelected={isNewestFirst}
            onChange={() => setNewestFirst(true)}
          />
          <ToggleGroupItem
            text={texts.follow}
            isSelected={!isNewestFirst}
            onChange={() => setNewestFirst(false)}
          />
        </ToggleGroup>
        <Button variant="secondary" isDisabled={found.length === 0} onClick={save}>
          {texts.export}
        </Button>
        <span role="status" className="mm-dim">
          {error === null ? (
            texts.entries(found.length, lines.length)
          ) : (
            <Status tone="warning">{texts.tryingAgain(error.message)}</Status>
          )}
        </span>
      </div>
      <LogTable
        label={texts.table(host.name)}
        lines={found}
        isNewestFirst={isNewestFirst}
        nothing={
          lines.length > 0
            ? texts.noneFound
            : isOpen
              ? texts.none
              : error === null
                ? texts.reading
                : texts.notConnected(host.name)
        }
      />
    </>
  );
}

interface ChoiceProps<T extends string | number> {
  label: string;
  options: readonly T[];
  words: Readonly<Record<T, string>>;
  value: T;
  onChange: (value: T) => void;
}

/** Selects one of a few options, in a bar above a list. */
function Choice<T extends string | number>({ label, options, words, value, onChange }: ChoiceProps<T>) {
  const choose = (text: string) => {
    const chosen = options.find((option) => String(option) === text);
    if (chosen !== undefined) onChange(chosen);
  };
  return (
    <FormSelect
      aria-label={label}
      className="mm-choice"
      value={String(value)}
      onChange={(_event, text) => choose(text)}
    >
      {options.map((option) => (
        <FormSelectOption key={option} value={String(option)} label={words[option]} />
      ))}
    </FormSelect>
  );
}
