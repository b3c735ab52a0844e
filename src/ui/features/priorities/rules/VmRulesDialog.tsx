import { FormGroup } from '@patternfly/react-core';
import { useState } from 'react';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import { Checkbox } from '../../../components/fields/Checkbox.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { Dialog } from '../Dialog.tsx';
import type { Change } from '../model/change.ts';
import { texts as common } from '../texts/common.ts';
import { texts } from '../texts/rules.ts';
import { PreferredHosts } from './PreferredHosts.tsx';

const words = texts.vmDialog;

interface VmRulesDialogProps {
  policy: Policy;
  vms: string[];
  hosts: string[];
  nameOf: (uuid: string) => string;
  change: (change: Change) => void;
  close: () => void;
}

/** The value that all VMs have, or `mixed`, which changes nothing unless the admin selects a value. */
const shared = (values: string[]) => (new Set(values).size === 1 ? (values[0] ?? '') : 'mixed');

/**
 * The rules of one or more VMs. Rules that differ between the VMs stay as they are unless the admin sets them
 * here.
 */
export function VmRulesDialog(props: VmRulesDialogProps) {
  const { vms, hosts, nameOf, close } = props;
  // As they were when the dialog was opened. If another admin applies a change meanwhile, the draft is compared
  // with it before anything is overwritten.
  const [{ policy, change }] = useState(props);
  const rules = vms.map((uuid) => policy.rules.vms[uuid] ?? {});
  const before = {
    restart: shared(rules.map(({ restart }) => restart ?? 'restart')),
    whenHung: shared(rules.map(({ whenHung }) => whenHung ?? 'report')),
    allowed: shared(
      rules.map(({ allowedHosts }) =>
        allowedHosts === undefined ? 'any' : allowedHosts.toSorted().join('\n'),
      ),
    ),
    preferred: shared(rules.map(({ preferredHosts = [] }) => preferredHosts.join('\n'))),
  };
  const [restart, setRestart] = useState(before.restart);
  const [whenHung, setWhenHung] = useState(before.whenHung);
  const [preferred, setPreferred] = useState<string[] | null>(
    before.preferred === 'mixed' ? null : before.preferred.split('\n').filter((host) => host !== ''),
  );
  const [limited, setLimited] = useState(
    before.allowed === 'any' ? 'any' : before.allowed === 'mixed' ? 'mixed' : 'only',
  );
  const [allowed, setAllowed] = useState<string[]>(
    before.allowed === 'any' || before.allowed === 'mixed'
      ? hosts
      : before.allowed.split('\n').filter((host) => host !== ''),
  );
  // Rules may still name a host that has left the cluster.
  const known = [...new Set([...hosts, ...allowed, ...(preferred ?? [])])];
  const submit = () => {
    if (restart !== before.restart && (restart === 'restart' || restart === 'leave-down'))
      change({ kind: 'set-restart', vms, restart });
    if (whenHung !== before.whenHung)
      change({ kind: 'set-when-hung', vms, restarts: whenHung === 'restart' });
    const now = limited === 'only' ? allowed.toSorted().join('\n') : limited;
    if (now !== before.allowed && limited !== 'mixed')
      change({
        kind: 'set-allowed',
        vms,
        hosts: limited === 'any' ? null : known.filter((host) => allowed.includes(host)),
      });
    if (preferred !== null && preferred.join('\n') !== before.preferred)
      change({ kind: 'set-preferred', vms, hosts: preferred.length === 0 ? null : preferred });
  };
  const nowhere = limited === 'only' && allowed.length === 0;
  return (
    <Dialog
      title={words.title(common.names(vms.map(nameOf)))}
      action={words.action}
      problem={nowhere ? words.nowhere : null}
      onSubmit={submit}
      close={close}
    >
      <RadioGroup label={words.restart}>
        {before.restart === 'mixed' ? (
          <Radio
            label={words.noChange}
            isChecked={restart === 'mixed'}
            onChange={() => setRestart('mixed')}
          />
        ) : null}
        <Radio
          label={words.restartIt}
          isChecked={restart === 'restart'}
          onChange={() => setRestart('restart')}
        />
        <Radio
          label={words.leaveDown}
          isChecked={restart === 'leave-down'}
          onChange={() => setRestart('leave-down')}
        />
      </RadioGroup>
      <RadioGroup label={words.whenHung}>
        {before.whenHung === 'mixed' ? (
          <Radio
            label={words.noChange}
            isChecked={whenHung === 'mixed'}
            onChange={() => setWhenHung('mixed')}
          />
        ) : null}
        {(['report', 'restart'] as const).map((choice) => (
          <Radio
            key={choice}
            label={words.hung[choice]}
            isChecked={whenHung === choice}
            onChange={() => setWhenHung(choice)}
          />
        ))}
      </RadioGroup>
      <RadioGroup label={words.allowed}>
        {before.allowed === 'mixed' ? (
          <Radio
            label={words.noChange}
            isChecked={limited === 'mixed'}
            onChange={() => setLimited('mixed')}
          />
        ) : null}
        <Radio label={words.anyHost} isChecked={limited === 'any'} onChange={() => setLimited('any')} />
        <Radio
          label={words.only}
          isChecked={limited === 'only'}
          onChange={() => setLimited('only')}
          body={
            limited === 'only' ? (
              <div className="mm-checks">
                {known.map((host) => (
                  <Checkbox
                    key={host}
                    label={host}
                    isChecked={allowed.includes(host)}
                    onChange={(checked) =>
                      setAllowed(checked ? [...allowed, host] : allowed.filter((other) => other !== host))
                    }
                  />
                ))}
              </div>
            ) : null
          }
        />
      </RadioGroup>
      <FormGroup label={texts.preferred.title} fieldId="rule-preferred">
        <PreferredHosts hosts={preferred} known={known} set={setPreferred} />
      </FormGroup>
    </Dialog>
  );
}
