import { Button, SearchInput, ToggleGroup, ToggleGroupItem } from '@patternfly/react-core';
import { memo } from 'react';
import { texts } from '../texts/list.ts';

const words = texts.tools;

interface ListFilterProps {
  filter: string;
  setFilter: (filter: string) => void;
  onlyFailing: boolean;
  setOnlyFailing: (only: boolean) => void;
  shown: number;
  total: number;
}

export const ListFilter = memo(function ListFilter(props: ListFilterProps) {
  const { filter, setFilter, onlyFailing, setOnlyFailing, shown, total } = props;
  return (
    <div className="mm-bar">
      <SearchInput
        aria-label={words.filter}
        placeholder={words.placeholder}
        value={filter}
        onChange={(_event, value) => setFilter(value)}
        onClear={() => setFilter('')}
        className="mm-filter"
      />
      <ToggleGroup aria-label={words.show}>
        <ToggleGroupItem text={words.all} isSelected={!onlyFailing} onChange={() => setOnlyFailing(false)} />
        <ToggleGroupItem
          text={words.failing}
          isSelected={onlyFailing}
          onChange={() => setOnlyFailing(true)}
        />
      </ToggleGroup>
      <span className="mm-dim" role="status">
        {shown === total ? '' : words.shown(shown, total)}
      </span>
    </div>
  );
});

/** The dialogs that the tools open: for the selected VMs, or for a new tier. */
export type Tool = 'move' | 'rules' | 'group' | 'tier';

/** Actions on the selected VMs that need no dragging. */
export const ListTools = memo(function ListTools({
  chosen,
  hosts,
  open,
}: {
  chosen: number;
  hosts: number;
  open: (tool: Tool) => void;
}) {
  const button = (tool: Tool, label: string, least: number) => (
    <Button variant="secondary" size="sm" isDisabled={chosen < least} onClick={() => open(tool)}>
      {label}
    </Button>
  );
  return (
    <div className="mm-prio-tools">
      {button('move', words.move, 1)}
      {button('rules', words.rules, 1)}
      {hosts > 1 && button('group', words.group, 2)}
      {button('tier', words.tier, 0)}
      <span className="mm-dim" role="status">
        {chosen === 0 ? '' : words.chosen(chosen)}
      </span>
    </div>
  );
});
