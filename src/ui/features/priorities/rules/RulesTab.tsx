import { Button } from '@patternfly/react-core';
import { Td, Tr } from '@patternfly/react-table';
import { useMemo, useState } from 'react';
import type { GroupRule, Policy } from '../../../../contract/cluster/policy.ts';
import { policyProblems } from '../../../../planner/rules/policyProblems.ts';
import { FindingList } from '../../../components/findings/FindingLine.tsx';
import { DataTable } from '../../../components/lists/DataTable.tsx';
import type { PolicyVms } from '../members.ts';
import type { Change } from '../model/change.ts';
import { texts as common } from '../texts/common.ts';
import { texts } from '../texts/rules.ts';
import { GroupDialog } from './GroupDialog.tsx';
import { VmRulesDialog } from './VmRulesDialog.tsx';

interface RulesTabProps {
  policy: Policy;
  vms: PolicyVms;
  hosts: string[];
  readOnly: boolean;
  change: (change: Change) => string | null;
}

type Open = { kind: 'group'; group: GroupRule; isNew: boolean } | { kind: 'vm'; uuid: string } | null;

const { groups, vms: single } = texts;

/** No more than this many rules of VMs are listed here: the list of VMs shows them all. */
const MOST = 200;

export function RulesTab({ policy, vms, hosts, readOnly, change }: RulesTabProps) {
  const [open, setOpen] = useState<Open>(null);
  const problems = useMemo(() => policyProblems(policy, vms.nameOf), [policy, vms.nameOf]);
  const ruled = Object.entries(policy.rules.vms);
  const close = () => setOpen(null);
  return (
    <div className="mm-prio-tab">
      {problems.length === 0 ? null : <FindingList findings={problems} />}
      <div className="mm-prio-subhead">
        <h2>{groups.title}</h2>
        <Button
          variant="secondary"
          size="sm"
          isDisabled={readOnly}
          onClick={() =>
            setOpen({
              kind: 'group',
              isNew: true,
              group: { name: '', kind: 'keep-apart-if-possible', vms: [] },
            })
          }
        >
          {groups.add}
        </Button>
      </div>
      {policy.rules.groups.length === 0 ? (
        <p className="mm-dim">{groups.none}</p>
      ) : (
        <DataTable
          label={groups.title}
          columns={[groups.rule, groups.meaning, groups.vms, [texts.actions, 'actions']]}
        >
          {policy.rules.groups.map((group) => (
            <Tr key={group.name}>
              <Td dataLabel={groups.rule}>{group.name}</Td>
              <Td dataLabel={groups.meaning}>{common.groupKinds[group.kind]}</Td>
              <Td dataLabel={groups.vms} title={group.vms.map(vms.nameOf).join(', ')}>
                {common.names(group.vms.map(vms.nameOf), 4)}
              </Td>
              <Td isActionCell>
                <RowActions
                  what={groups.of(group.name)}
                  readOnly={readOnly}
                  edit={() => setOpen({ kind: 'group', isNew: false, group })}
                  remove={() => change({ kind: 'remove-group', name: group.name })}
                />
              </Td>
            </Tr>
          ))}
        </DataTable>
      )}
      <div className="mm-prio-subhead">
        <h2>{single.title}</h2>
      </div>
      {ruled.length === 0 ? (
        <p className="mm-dim">{single.none}</p>
      ) : (
        <DataTable
          label={single.title}
          columns={[
            single.vm,
            single.restart,
            single.whenHung,
            single.allowed,
            single.preferred,
            [texts.actions, 'actions'],
          ]}
        >
          {ruled.slice(0, MOST).map(([uuid, rule]) => (
            <Tr key={uuid}>
              <Td dataLabel={single.vm}>{vms.nameOf(uuid)}</Td>
              <Td dataLabel={single.restart}>{common.restart[rule.restart ?? 'restart']}</Td>
              <Td dataLabel={single.whenHung}>{single.hung[rule.whenHung ?? 'report']}</Td>
              <Td dataLabel={single.allowed}>{rule.allowedHosts?.join(', ') ?? single.anyHost}</Td>
              <Td dataLabel={single.preferred}>
                {rule.preferredHosts === undefined ? (
                  <span className="mm-dim">{single.noHost}</span>
                ) : (
                  common.preferred(rule.preferredHosts)
                )}
              </Td>
              <Td isActionCell>
                <RowActions
                  what={single.of(vms.nameOf(uuid))}
                  readOnly={readOnly}
                  edit={() => setOpen({ kind: 'vm', uuid })}
                  remove={() => {
                    change({ kind: 'set-restart', vms: [uuid], restart: 'restart' });
                    change({ kind: 'set-when-hung', vms: [uuid], restarts: false });
                    change({ kind: 'set-allowed', vms: [uuid], hosts: null });
                    change({ kind: 'set-preferred', vms: [uuid], hosts: null });
                  }}
                />
              </Td>
            </Tr>
          ))}
        </DataTable>
      )}
      {ruled.length > MOST ? <p className="mm-dim">{single.more(ruled.length - MOST)}</p> : null}
      {open?.kind === 'group' ? (
        <GroupDialog
          policy={policy}
          group={open.group}
          isNew={open.isNew}
          vms={vms}
          change={change}
          close={close}
        />
      ) : null}
      {open?.kind === 'vm' ? (
        <VmRulesDialog
          policy={policy}
          vms={[open.uuid]}
          hosts={hosts}
          nameOf={vms.nameOf}
          change={change}
          close={close}
        />
      ) : null}
    </div>
  );
}

function RowActions(props: { what: string; readOnly: boolean; edit: () => void; remove: () => void }) {
  if (props.readOnly) return null;
  return (
    <span className="mm-prio-row-actions">
      <Button variant="link" isInline aria-label={texts.editOf(props.what)} onClick={props.edit}>
        {texts.edit}
      </Button>
      <Button variant="link" isInline aria-label={texts.removeOf(props.what)} onClick={props.remove}>
        {texts.remove}
      </Button>
    </span>
  );
}
