import { useState } from 'react';
import type { Policy, ReadinessCondition, Tier } from '../../../../contract/cluster/policy.ts';
import { NumberField } from '../../../components/fields/NumberField.tsx';
import { Radio, RadioGroup } from '../../../components/fields/RadioGroup.tsx';
import { TextField } from '../../../components/fields/TextField.tsx';
import { Dialog } from '../Dialog.tsx';
import type { Change } from '../model/change.ts';
import { texts } from '../texts/list.ts';

const words = texts.tierDialog;

interface TierDialogProps {
  policy: Policy;
  /** Null for a new tier. */
  tier: Tier | null;
  /** A new tier comes right above this one. Null to add it last. */
  before: string | null;
  change: (change: Change) => string | null;
  close: () => void;
}

const DAY_S = 86_400;

/** Edits the name of a tier, and when the next tier may begin. */
export function TierDialog(props: TierDialogProps) {
  const { tier, before, close } = props;
  // As they were when the dialog was opened. If another admin applies a change meanwhile, the draft is compared
  // with it before anything is overwritten.
  const [{ policy, change }] = useState(props);
  const [name, setName] = useState(tier?.name ?? '');
  const [readiness, setReadiness] = useState<ReadinessCondition>(tier?.readiness ?? { kind: 'started' });
  const trimmed = name.trim();
  const taken = policy.tiers.some((other) => other.name === trimmed && other.name !== tier?.name);
  const problem = taken ? words.taken(trimmed) : null;
  const submit = () => {
    if (tier === null) change({ kind: 'add-tier', name: trimmed, before });
    else if (tier.name !== trimmed) change({ kind: 'rename-tier', tier: tier.name, name: trimmed });
    change({ kind: 'set-readiness', tier: trimmed, readiness });
  };
  return (
    <Dialog
      title={tier === null ? words.newTitle : words.title(tier.name)}
      description={words.meaning}
      action={tier === null ? words.add : words.change}
      problem={trimmed === '' ? '' : problem}
      onSubmit={submit}
      close={close}
    >
      <TextField label={words.name} value={name} isRequired onChange={setName} />
      <RadioGroup label={words.ready}>
        <Radio
          label={words.started}
          isChecked={readiness.kind === 'started'}
          onChange={() => setReadiness({ kind: 'started' })}
        />
        <Radio
          label={words.guestAgent}
          isChecked={readiness.kind === 'guest-agent'}
          onChange={() => setReadiness({ kind: 'guest-agent', timeoutS: 120 })}
          body={
            readiness.kind === 'guest-agent' ? (
              <NumberField
                label={words.guestAgentS}
                value={readiness.timeoutS}
                min={1}
                max={DAY_S}
                unit={words.atMost}
                onChange={(timeoutS) => setReadiness({ kind: 'guest-agent', timeoutS })}
              />
            ) : null
          }
        />
        <Radio
          label={words.delay}
          isChecked={readiness.kind === 'delay'}
          onChange={() => setReadiness({ kind: 'delay', seconds: 30 })}
          body={
            readiness.kind === 'delay' ? (
              <NumberField
                label={words.delayS}
                value={readiness.seconds}
                min={1}
                max={DAY_S}
                unit={words.seconds}
                onChange={(seconds) => setReadiness({ kind: 'delay', seconds })}
              />
            ) : null
          }
        />
      </RadioGroup>
    </Dialog>
  );
}
