import { Button, FormGroup } from '@patternfly/react-core';
import { useId, useState } from 'react';
import { problemTitle } from '../../../contract/cluster/acknowledgement.ts';
import type { Finding } from '../../../contract/finding.ts';
import { acceptanceId, namesOf, type RiskItem } from '../../../health/coverage/risk.ts';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.accept;

interface AcceptRiskProps {
  clusterId: string;
  finding: Finding;
  items: readonly RiskItem[];
}

/** Unlike an acknowledgement, this lasts, and lets the site be green. */
export function AcceptRisk({ clusterId, ...now }: AcceptRiskProps) {
  // The admin accepts what the dialog showed when it opened, not a VM that has appeared since.
  const [shown, setShown] = useState<typeof now | null>(null);
  return (
    <>
      <Button
        variant="link"
        isInline
        aria-label={words.openOf(now.finding.title)}
        onClick={() => setShown(now)}
      >
        {words.open}
      </Button>
      {shown === null ? null : <AcceptDialog clusterId={clusterId} {...shown} close={() => setShown(null)} />}
    </>
  );
}

function AcceptDialog({ clusterId, finding, items, close }: AcceptRiskProps & { close: () => void }) {
  const id = useId();
  const call = useCall();
  const [left, setLeft] = useState<readonly string[]>([]);
  const chosen = items.filter(({ key }) => !left.includes(key));
  const submit = async () => {
    if (chosen.length === 0) return true;
    const some = left.length === 0 ? {} : { note: problemTitle({ title: words.only(namesOf(chosen)) }) };
    const what = {
      problem: acceptanceId(finding.id),
      title: problemTitle(finding),
      severity: finding.severity,
    };
    await call('problems.acknowledge', {
      clusterId,
      problems: [{ ...what, ...some, accepted: chosen.map(({ key }) => key) }],
    });
    return true;
  };
  return (
    <FormDialog
      title={words.title}
      description={finding.title}
      action={words.action}
      submit={submit}
      close={close}
    >
      <p>{words.meaning}</p>
      {items.length === 1 ? null : (
        <FormGroup role="group" label={words.which} fieldId={id}>
          {items.map(({ key, name }) => (
            <Checkbox
              key={key}
              label={name}
              isChecked={!left.includes(key)}
              onChange={(isChecked) =>
                setLeft(isChecked ? left.filter((one) => one !== key) : [...left, key])
              }
            />
          ))}
        </FormGroup>
      )}
    </FormDialog>
  );
}
