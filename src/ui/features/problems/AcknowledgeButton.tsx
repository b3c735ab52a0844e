import { useState } from 'react';
import { problemId, problemTitle } from '../../../contract/cluster/acknowledgement.ts';
import type { Problem } from '../../../health/problems/problems.ts';
import { type Cluster, isPaused } from '../../../health/site/clusters.ts';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { FormDialog } from '../../components/dialogs/FormDialog.tsx';
import { Radio, RadioGroup } from '../../components/fields/RadioGroup.tsx';
import { TextField } from '../../components/fields/TextField.tsx';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.acknowledge;

/**
 * Folds a problem away on all consoles. Not offered for a cluster that Minime did not deploy, because that
 * stores nothing for admins.
 */
export function AcknowledgeButton({ cluster, problem }: { cluster: Cluster; problem: Problem }) {
  const { id, viewFrom } = cluster;
  if (id === null) return null;
  return (
    <DialogButton
      text={words.open}
      variant="link"
      isInline
      isOffered={viewFrom.freshness === 'live' && !isPaused(cluster)}
      aria-label={words.openOf(problem.finding.title)}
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

function AcknowledgeDialog({ clusterId, problem: { finding }, close }: AcknowledgeDialogProps) {
  const call = useCall();
  const [span, setSpan] = useState(0);
  const [note, setNote] = useState('');
  const isTooLong = note.length > mostNote;
  const submit = async () => {
    if (isTooLong) return false;
    const { forHours } = spans[span] ?? {};
    const what = { problem: problemId(finding), title: problemTitle(finding), severity: finding.severity };
    const said = note.trim() === '' ? {} : { note: note.trim() };
    const time = forHours === undefined ? {} : { forHours };
    await call('problems.acknowledge', { clusterId, problems: [{ ...what, ...said, ...time }] });
    return true;
  };
  return (
    <FormDialog
      title={words.title}
      description={finding.title.replace(/\.$/, '')}
      action={words.action}
      submit={submit}
      close={close}
    >
      <p>{words.meaning}</p>
      <RadioGroup label={words.howLong}>
        {spans.map(({ text }, index) => (
          <Radio key={text} label={text} isChecked={span === index} onChange={() => setSpan(index)} />
        ))}
      </RadioGroup>
      <TextField
        label={words.note}
        value={note}
        onChange={setNote}
        problem={isTooLong ? words.noteTooLong(mostNote) : undefined}
      />
    </FormDialog>
  );
}
