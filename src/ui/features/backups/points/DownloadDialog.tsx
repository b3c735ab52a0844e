import type { PointView } from '../../../../contract/backups/backupWork.ts';
import { minuteMs } from '../../../../util/units.ts';
import { downloadText } from '../../../../vault/setup/downloadText.ts';
import { ActionDialog } from '../../../components/dialogs/ActionDialog.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { momentWord } from '../../../components/time/moment.ts';
import { texts } from '../texts/index.ts';

const words = texts.points.downloads;

interface DownloadDialogProps {
  vm: string;
  work: 'verify' | 'testBoot';
  /** Undefined for all points. */
  point: PointView | undefined;
  /** Undefined on hosts up to 0.4.1. */
  bytes: number | undefined;
  perform: () => Promise<unknown>;
  close: () => void;
}

/** Asks before work that downloads from a vault. */
export function DownloadDialog({ vm, work, point, bytes, perform, close }: DownloadDialogProps) {
  const now = useNow(minuteMs);
  return (
    <ActionDialog
      title={point === undefined ? words.all(vm) : words[work](momentWord(point.at, now))}
      action={words.start}
      perform={async () => void (await perform())}
      close={close}
    >
      <p>{bytes === undefined ? words.unknown : downloadText[work](bytes)}</p>
    </ActionDialog>
  );
}
