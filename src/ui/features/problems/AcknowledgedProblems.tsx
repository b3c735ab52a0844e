import { Button, ExpandableSection } from '@patternfly/react-core';
import type { Acknowledged } from '../../../health/problems/concerns.ts';
import type { Cluster } from '../../../health/site/clusters.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { FindingLine } from '../../components/findings/FindingLine.tsx';
import { useNow } from '../../components/time/clock.ts';
import { momentWord } from '../../components/time/moment.ts';
import { useAction } from '../../components/useAction.ts';
import { useCall } from '../../store/ConsoleContext.tsx';
import { texts } from './texts.ts';

const words = texts.acknowledged;

/** Acknowledged problems, folded away: who acknowledged them, until when, and why. */
export function AcknowledgedProblems({
  cluster,
  known,
}: {
  cluster: Cluster;
  known: readonly Acknowledged[];
}) {
  if (known.length === 0) return null;
  return (
    <ExpandableSection toggleText={words.title(known.length)} className="mm-consequences">
      <ul className="mm-findings">
        {known.map((one) => (
          <li key={one.problem.key}>
            <Known cluster={cluster} known={one} />
          </li>
        ))}
      </ul>
    </ExpandableSection>
  );
}

function Known({ cluster, known: { problem, word } }: { cluster: Cluster; known: Acknowledged }) {
  const now = useNow();
  const call = useCall();
  const withdraw = useAction(async () => {
    if (cluster.id !== null)
      await call('problems.withdraw', { clusterId: cluster.id, problems: [word.problem] });
  });
  const text =
    word.accepted !== undefined
      ? words.accepted(word.by)
      : word.until === undefined
        ? words.untilChange(word.by)
        : words.until(word.by, momentWord(word.until, now));
  return (
    <>
      <FindingLine
        finding={problem.finding}
        aside={
          <span className="mm-dim">{word.note === undefined ? text : words.withNote(text, word.note)}</span>
        }
        action={
          <Button variant="link" isInline isDisabled={withdraw.pending} onClick={() => void withdraw.run()}>
            {words.withdraw}
          </Button>
        }
      />
      {withdraw.error === null ? null : <ErrorNotice error={withdraw.error} />}
    </>
  );
}
