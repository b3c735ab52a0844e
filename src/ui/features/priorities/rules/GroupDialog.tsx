import { useState } from 'react';
import type { GroupRule, Policy } from '../../../../contract/cluster/policy.ts';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { VmPicker } from '../../vm-picker/VmPicker.tsx';
import { Dialog } from '../Dialog.tsx';
import type { PolicyVms } from '../members.ts';
import type { Change } from '../model/change.ts';
import { texts } from '../texts/rules.ts';

const words = texts.groupDialog;

interface GroupDialogProps {
  policy: Policy;
  /** The rule to edit, or the initial values of a new one. */
  group: GroupRule;
  isNew: boolean;
  vms: PolicyVms;
  change: (change: Change) => string | null;
  close: () => void;
}

const kinds = ['keep-apart-if-possible', 'keep-apart', 'keep-together'] as const;

/** A rule that keeps VMs together or apart. */
export function GroupDialog(props: GroupDialogProps) {
  const { group, isNew, vms, close } = props;
  // As they were when the dialog was opened. If another admin applies a change meanwhile, the draft is compared
  // with it before anything is overwritten.
  const [{ policy, change }] = useState(props);
  const [name, setName] = useState(group.name);
  const [kind, setKind] = useState(group.kind);
  const [members, setMembers] = useState(group.vms);
  const trimmed = name.trim();
  const taken = policy.rules.groups.some(
    (other) => other.name === trimmed && (isNew || other.name !== group.name),
  );
  const problem = taken
    ? words.taken(trimmed)
    : members.length < 2
      ? words.tooFew
      : trimmed === ''
        ? words.noName
        : null;
  const submit = () => {
    const next = { name: trimmed, kind, vms: members };
    change(isNew ? { kind: 'add-group', group: next } : { kind: 'set-group', name: group.name, group: next });
  };
  return (
    <Dialog
      title={isNew ? words.newTitle : words.title(group.name)}
      action={isNew ? words.add : words.change}
      problem={problem}
      onSubmit={submit}
      close={close}
      size="medium"
    >
      <TextField label={words.name} value={name} isRequired onChange={setName} />
      <RadioGroup label={words.itsVms}>
        {kinds.map((one) => (
          <Radio key={one} {...words.kinds[one]} isChecked={kind === one} onChange={() => setKind(one)} />
        ))}
      </RadioGroup>
      <VmPicker label={words.vms} vms={vms} chosen={members} onChange={setMembers} />
    </Dialog>
  );
}
