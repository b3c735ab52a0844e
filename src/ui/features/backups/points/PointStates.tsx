import { Button } from '@patternfly/react-core';
import type { BootReport, PointView } from '../../../../contract/backups/backupWork.ts';
import { minuteMs } from '../../../../util/units.ts';
import { Status, type Tone } from '../../../components/status/Status.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { texts } from '../texts/index.ts';

const words = texts.point;

/** Whether all blocks of a restore point were read and compared, and with what result. */
export function VerifiedState({ point: { verified } }: { point: PointView }) {
  if (verified === undefined) return <span className="mm-dim">{words.notVerified}</span>;
  const [problem] = verified.problems;
  return problem === undefined ? (
    <Status tone="ok">{words.verified}</Status>
  ) : (
    <>
      <Status tone="error">{words.damaged}</Status>
      <div className="mm-because">{problem}</div>
    </>
  );
}

const bootTones: Record<BootReport['outcome'], Tone> = { booted: 'ok', failed: 'error', unclear: 'off' };

interface BootStateProps {
  point: PointView;
  showScreen: (point: PointView) => void;
}

/** Whether a restore point boots. Empty if that was not tested. */
export function BootState({ point, showScreen }: BootStateProps) {
  const now = useNow(minuteMs);
  if (point.boot === undefined) return null;
  const { outcome, at } = point.boot;
  return (
    <div>
      <Status tone={bootTones[outcome]}>{words.boots[outcome]}</Status>
      <Button
        variant="link"
        isInline
        className="mm-after"
        aria-label={words.screenOf(momentWord(at, now))}
        onClick={() => showScreen(point)}
      >
        {words.screen}
      </Button>
    </div>
  );
}
