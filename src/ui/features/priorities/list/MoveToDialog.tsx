import { useState } from 'react';
import type { Policy } from '../../../../contract/cluster/policy.ts';
import { NumberField } from '../../../components/fields/NumberField.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { SelectField } from '../../../components/fields/SelectField.tsx';
import { Dialog } from '../Dialog.tsx';
import type { Change } from '../model/change.ts';
import { placeChange } from '../model/listRows.ts';
import { texts as common } from '../texts/common.ts';
import { texts } from '../texts/list.ts';

const words = texts.move;

interface MoveToDialogProps {
  policy: Policy;
  /** In restart order. */
  vms: string[];
  nameOf: (uuid: string) => string;
  change: (change: Change) => void;
  close: () => void;
}

const NO_TIER = '-1';

/** Moves VMs to a tier and a place without dragging. */
export function MoveToDialog(props: MoveToDialogProps) {
  const { vms, nameOf, close } = props;
  // As they were when the dialog was opened. If another admin applies a change meanwhile, the draft is compared
  // with it before anything is overwritten.
  const [{ policy, change }] = useState(props);
  const current = policy.tiers.findIndex((tier) => tier.vms.includes(vms[0] ?? ''));
  const [chosen, setChosen] = useState(String(Math.max(0, current)));
  const [where, setWhere] = useState<'first' | 'place' | 'last'>('first');
  const [place, setPlace] = useState(1);
  const tier = policy.tiers[Number(chosen)];
  const staying = tier?.vms.filter((uuid) => !vms.includes(uuid)).length ?? 0;
  const submit = () => {
    if (tier === undefined) change({ kind: 'unlist', vms });
    else change(placeChange(tier, vms, where === 'first' ? 1 : where === 'last' ? 0 : place));
  };
  return (
    <Dialog
      title={words.title(common.vms(vms, nameOf))}
      action={words.action}
      onSubmit={submit}
      close={close}
    >
      <SelectField
        label={words.tier}
        value={chosen}
        options={[
          ...policy.tiers.map(({ name }, index) => [String(index), name] as const),
          [NO_TIER, words.noTier],
        ]}
        onChange={setChosen}
      />
      {tier === undefined ? null : (
        <RadioGroup label={words.place}>
          <Radio label={words.first} isChecked={where === 'first'} onChange={() => setWhere('first')} />
          <Radio label={words.last} isChecked={where === 'last'} onChange={() => setWhere('last')} />
          <Radio
            label={words.at}
            isChecked={where === 'place'}
            onChange={() => setWhere('place')}
            body={
              where === 'place' ? (
                <NumberField
                  label={words.place}
                  value={place}
                  min={1}
                  max={staying + 1}
                  onChange={setPlace}
                />
              ) : null
            }
          />
        </RadioGroup>
      )}
    </Dialog>
  );
}
