import { FormGroup } from '@patternfly/react-core';
import { useId, useState } from 'react';
import {
  type NewAcknowledgement,
  problemId,
  problemTitle,
} from '../../../contract/cluster/acknowledgement.ts';
import { acceptanceId, namesOf, type RiskItem } from '../../../health/coverage/risk.ts';
import type { Problem } from '../../../health/problems/problems.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { Radio, RadioGroup } from '../../components/fields/RadioGroup.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.acknowledge;

/**
 * Folds a problem away on all consoles: for a time, or for good if it is a risk that an admin can accept. Not offered
 * for a cluster that Minime did not deploy, because that stores nothing for admins.
 */
export function AcknowledgeButton({ cluster, problem }: { cluster: Cluster; problem: Problem }) {
  const { id, viewFrom } = cluster;
  if (id === null) return null;
  const { open, openOf } = problem.acceptable === undefined ? words : texts.accept;
  return (
    <DialogButton
      text={open}
      variant="link"
      isInline
      isOffered={viewFrom.freshness === 'live' && !isPaused(cluster)}
      aria-label={openOf(problem.finding.title)}
    >
      {(close) => <AcknowledgeDialog clusterId={id} problem={problem} close={close} />}
    </DialogButton>
  );
}

const day = 24;
/** `forHours` is undefined for no time limit. */
const spans: readonly { text: string; forHours?: number }[] = [
  { text: words.day, forHours: day },
  { text: words.week, forHours: 7 * day },
  { text: words.untilChange },
];

const mostNote = 200;

interface AcknowledgeDialogProps {
  clusterId: string;
  problem: Problem;
  close: () => void;
}

function AcknowledgeDialog({ clusterId, problem, close }: AcknowledgeDialogProps) {
  const call = useCall();
  // The admin decides about what the dialog showed when it opened, not about a VM that has appeared since.
  const [opened] = useState(problem);
  const { finding, acceptable } = opened.acceptable === undefined ? { finding: problem.finding } : opened;
  const [span, setSpan] = useState<number | 'for-good'>(0);
  const [chosen, setChosen] = useState<readonly RiskItem[]>(acceptable ?? []);
  const [note, setNote] = useState('');
  const isTooLong = note.length > mostNote;
  const decision = (): Pick<NewAcknowledgement, 'problem' | 'forHours' | 'accepted' | 'note'> => {
    if (span !== 'for-good') {
      const { forHours } = spans[span] ?? {};
      return { problem: problemId(finding), ...(forHours !== undefined && { forHours }) };
    }
    const isAll = chosen.length === acceptable?.length;
    const some = isAll ? {} : { note: problemTitle({ title: texts.accept.only(namesOf(chosen)) }) };
    return { problem: acceptanceId(finding.id), accepted: chosen.map(({ key }) => key), ...some };
  };
  const submit = async () => {
    if (isTooLong) return false;
    if (span === 'for-good' && chosen.length === 0) return true;
    const said = note.trim() === '' ? {} : { note: note.trim() };
    const what = { title: problemTitle(finding), severity: finding.severity };
    await call('problems.acknowledge', { clusterId, problems: [{ ...what, ...decision(), ...said }] });
    return true;
  };
  return (
    <FormDialog
      title={acceptable === undefined ? words.title : texts.accept.title}
      description={finding.title.replace(/\.$/, '')}
      action={span === 'for-good' ? texts.accept.action : words.action}
      submit={submit}
      close={close}
    >
      <p>{words.meaning}</p>
      <RadioGroup label={words.howLong}>
        {spans.map(({ text }, index) => (
          <Radio key={text} label={text} isChecked={span === index} onChange={() => setSpan(index)} />
        ))}
        {acceptable === undefined ? null : (
          <Radio
            label={texts.accept.forGood}
            description={texts.accept.meaning}
            isChecked={span === 'for-good'}
            onChange={() => setSpan('for-good')}
          />
        )}
      </RadioGroup>
      {span === 'for-good' && acceptable !== undefined && acceptable.length > 1 ? (
        <RiskItems items={acceptable} chosen={chosen} choose={setChosen} />
      ) : null}
      <TextField
        label={words.note}
        value={note}
        onChange={setNote}
        problem={isTooLong ? words.noteTooLong(mostNote) : undefined}
      />
    </FormDialog>
  );
}

interface RiskItemsProps {
  items: readonly RiskItem[];
  chosen: readonly RiskItem[];
  choose: (chosen: readonly RiskItem[]) => void;
}

function RiskItems({ items, chosen, choose }: RiskItemsProps) {
  return (
    <FormGroup role="group" label={texts.accept.which} fieldId={useId()}>
      {items.map((item) => (
        <Checkbox
          key={item.key}
          label={item.name}
          isChecked={chosen.includes(item)}
          onChange={(isChecked) =>
            choose(isChecked ? [...chosen, item] : chosen.filter((one) => one !== item))
          }
        />
      ))}
    </FormGroup>
  );
}
