import type { PointView } from '../../../../../contract/backups/backupWork.ts';
import { useNow } from '../../../../components/time/clock.ts';
import { momentWord } from '../../../../components/time/moment.ts';
import { texts } from '../../texts/index.ts';
import { type PointsOfVm, useScreen } from './useScreen.ts';

const words = texts.bootScreen;

/** Moving along the timeline must not start a request to the host for each restore point. */
const delayMs = 300;

interface BootPictureProps {
  vm: string;
  point: PointView;
  of: PointsOfVm;
  enlarge: () => void;
}

/** A small picture of the screen at the end of a test boot. */
export function BootPicture({ vm, point, of, enlarge }: BootPictureProps) {
  const { picture, error } = useScreen(of, point.name, delayMs);
  const now = useNow();
  if (error !== null) return <p className="mm-boot-picture mm-dim">{error.message}</p>;
  return (
    <button
      type="button"
      className="mm-boot-picture"
      aria-label={words.enlarge(momentWord(point.at, now))}
      onClick={enlarge}
    >
      {picture === null ? null : <img src={picture} alt={words.picture(vm)} />}
    </button>
  );
}
