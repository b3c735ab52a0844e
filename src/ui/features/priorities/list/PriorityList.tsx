import { Button } from '@patternfly/react-core';
import { type ReactNode, useCallback, useDeferredValue, useMemo, useState } from 'react';
import type { Policy, Tier } from '../../../../contract/cluster/policy.ts';
import { ActionMenu, type ActionMenuItem } from '../../../components/ActionMenu.tsx';
import { matches } from '../../../store/useClusterVms.ts';
import type { PolicyVms } from '../members.ts';
import type { Change } from '../model/change.ts';
import { type ListRow, listRows } from '../model/listRows.ts';
import { GroupDialog } from '../rules/GroupDialog.tsx';
import { VmRulesDialog } from '../rules/VmRulesDialog.tsx';
import { texts as common } from '../texts/common.ts';
import { texts } from '../texts/list.ts';
import type { Outcomes } from '../whatif/outcomes.ts';
import { ListGrid } from './ListGrid.tsx';
import { ListFilter, ListTools, type Tool } from './ListTools.tsx';
import { MoveToDialog } from './MoveToDialog.tsx';
import { ruleMarks } from './ruleMarks.ts';
import { TierDialog } from './TierDialog.tsx';
import { type Carry, useOrderList } from './useOrderList.ts';

interface PriorityListProps {
  policy: Policy;
  vms: PolicyVms;
  hosts: string[];
  outcomes: Outcomes;
  failed: string[];
  readOnly: boolean;
  carry: Carry | null;
  setCarry: (carry: Carry | null) => void;
  change: (change: Change) => string | null;
}

type Open =
  | { kind: 'move' | 'rules'; vms: string[] }
  | { kind: 'tier'; tier: Tier | null; before: string | null }
  | { kind: 'group'; vms: string[] }
  | null;

export function PriorityList(props: PriorityListProps) {
  const { policy, vms, hosts, outcomes, failed, readOnly, carry, setCarry, change } = props;
  const [filter, setFilter] = useState('');
  const [onlyFailing, setOnlyFailing] = useState(false);
  const [open, setOpen] = useState<Open>(null);
  const close = () => setOpen(null);
  const words = useDeferredValue(filter);
  const filtered = words.trim() !== '' || onlyFailing;
  const rows = useMemo(() => {
    const shown = (uuid: string) => {
      const row = vms.byUuid.get(uuid);
      if (row === undefined) return !onlyFailing && uuid.includes(words.trim());
      return matches(row, words) && (!onlyFailing || row.runningOn.some(({ name }) => failed.includes(name)));
    };
    return listRows(policy, vms.rows, filtered ? shown : undefined);
  }, [policy, vms, words, onlyFailing, filtered, failed]);
  const list = useOrderList({
    policy,
    rows,
    nameOf: vms.nameOf,
    readOnly,
    carry,
    setCarry,
    change,
    openMoveTo: (chosen) => setOpen({ kind: 'move', vms: chosen }),
    openRules: (chosen) => setOpen({ kind: 'rules', vms: chosen }),
  });
  const marks = useMemo(() => ruleMarks(policy), [policy]);
  const shown = rows.filter(({ kind }) => kind === 'vm').length;
  const total = useMemo(
    () => listRows(policy, vms.rows).filter(({ kind }) => kind === 'vm').length,
    [policy, vms.rows],
  );
  const headingDetail = useCallback(
    (row: ListRow): ReactNode => {
      if (row.kind === 'unlisted') return texts.tier.noneMeaning;
      const tier = row.kind === 'tier' ? policy.tiers[row.tier] : undefined;
      if (row.kind !== 'tier' || tier === undefined) return '';
      return row.tier === policy.tiers.length - 1
        ? texts.tier.last
        : texts.tier.next(common.readiness(tier.readiness));
    },
    [policy.tiers],
  );
  const headingActions = useCallback(
    (row: ListRow): ReactNode => {
      if (row.kind !== 'tier' || readOnly) return null;
      return (
        <TierActions
          policy={policy}
          index={row.tier}
          change={change}
          edit={() => setOpen({ kind: 'tier', tier: policy.tiers[row.tier] ?? null, before: null })}
          addAbove={() => setOpen({ kind: 'tier', tier: null, before: row.name })}
        />
      );
    },
    [policy, change, readOnly],
  );
  const { chosen } = list;
  const openTool = useCallback(
    (tool: Tool) =>
      setOpen(tool === 'tier' ? { kind: 'tier', tier: null, before: null } : { kind: tool, vms: chosen }),
    [chosen],
  );
  return (
    <div className="mm-prio-list">
      <ListFilter
        filter={filter}
        setFilter={setFilter}
        onlyFailing={onlyFailing}
        setOnlyFailing={setOnlyFailing}
        shown={shown}
        total={total}
      />
      {readOnly ? null : <ListTools chosen={chosen.length} hosts={hosts.length} open={openTool} />}
      <ListGrid
        label={texts.title}
        scroller={list.scroller}
        rows={rows}
        edges={list.edges}
        vms={vms}
        marks={marks}
        outcomes={outcomes}
        failed={failed}
        selected={list.selection.vms}
        active={list.active}
        carried={list.carried}
        gap={carry?.gap ?? null}
        onClick={list.onClick}
        onKeyDown={list.onKeyDown}
        onFocus={list.onFocus}
        register={list.register}
        headingDetail={headingDetail}
        headingActions={headingActions}
        empty={
          shown === 0 && filtered ? (
            <p className="mm-prio-none">
              {texts.noMatch}{' '}
              <Button
                variant="link"
                isInline
                onClick={() => {
                  setFilter('');
                  setOnlyFailing(false);
                }}
              >
                {texts.clear}
              </Button>
            </p>
          ) : null
        }
      />
      <p className="mm-dim mm-prio-hint">{filtered ? texts.hintFiltered : texts.hint}</p>
      <div role="status" aria-live="assertive" className="pf-v6-screen-reader">
        {list.announcement}
      </div>
      {open?.kind === 'move' ? (
        <MoveToDialog policy={policy} vms={open.vms} nameOf={vms.nameOf} change={change} close={close} />
      ) : null}
      {open?.kind === 'rules' ? (
        <VmRulesDialog
          policy={policy}
          vms={open.vms}
          hosts={hosts}
          nameOf={vms.nameOf}
          change={change}
          close={close}
        />
      ) : null}
      {open?.kind === 'group' ? (
        <GroupDialog
          policy={policy}
          group={{ name: '', kind: 'keep-apart-if-possible', vms: open.vms }}
          isNew
          vms={vms}
          change={change}
          close={close}
        />
      ) : null}
      {open?.kind === 'tier' ? (
        <TierDialog policy={policy} tier={open.tier} before={open.before} change={change} close={close} />
      ) : null}
    </div>
  );
}

const words = texts.tier;

interface TierActionsProps {
  policy: Policy;
  index: number;
  change: (change: Change) => void;
  edit: () => void;
  addAbove: () => void;
}

function TierActions({ policy, index, change, edit, addAbove }: TierActionsProps) {
  const name = policy.tiers[index]?.name ?? '';
  const last = policy.tiers.length - 1;
  const move = (before: string | null) => change({ kind: 'move-tier', tier: name, before });
  const items: ActionMenuItem[] = [
    { label: words.addAbove, onClick: addAbove },
    {
      label: words.up,
      isDisabled: index === 0,
      onClick: () => move(policy.tiers[index - 1]?.name ?? null),
    },
    {
      label: words.down,
      isDisabled: index === last,
      onClick: () => move(policy.tiers[index + 2]?.name ?? null),
    },
    {
      label: words.remove,
      isDisabled: last === 0,
      description: index === 0 ? words.toNext : words.toPrevious,
      onClick: () => change({ kind: 'remove-tier', tier: name }),
    },
  ];
  return (
    <>
      <Button variant="link" isInline aria-label={words.editOf(name)} onClick={edit}>
        {words.edit}
      </Button>
      <ActionMenu label={words.moreOf(name)} items={items} />
    </>
  );
}
