import { Alert } from '@patternfly/react-core';
import { useEffect, useState } from 'react';
import type { PointView } from '../../../../contract/backups/backupWork.ts';
import { leftOutText } from '../../../../contract/backups/leftOut.ts';
import type { CallInput } from '../../../../contract/console-api/consoleApi.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';

type Preview = CallInput<'backups.previewRestore'>;

/** Each preview starts a program on the host, so not for every letter. */
const typingMs = 400;

/** What a restore changes besides the data, and what its point lacks. `restore`: null while the form is not complete. */
export function RestoreNotes({ point, restore }: { point: PointView; restore: Preview | null }) {
  const call = useCall();
  const asked = JSON.stringify(restore);
  const [answer, setAnswer] = useState<{ asked: string; notes: string[] }>();
  const lacking = (point.leftOut ?? []).map(leftOutText);
  useEffect(() => {
    const params = JSON.parse(asked) as Preview | null;
    if (params === null) return;
    let isCurrent = true;
    const preview = async (): Promise<void> => {
      const { notes } = await call('backups.previewRestore', params).catch((thrown: unknown) => {
        const { message, cause, remedy } = toErrorInfo(thrown);
        return { notes: [[message, cause, remedy].filter(Boolean).join(' ')] };
      });
      if (isCurrent) setAnswer({ asked, notes });
    };
    const timer = setTimeout(() => void preview(), typingMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [call, asked]);
  const told = answer?.asked === asked ? answer.notes : [];
  const notes = [...lacking.filter((text) => !told.some((note) => note.startsWith(text))), ...told];
  if (notes.length === 0) return null;
  return (
    <Alert variant="info" isInline component="p" title={texts.restore.notes}>
      <ul className="mm-lines">
        {notes.map((note) => (
          <li key={note}>{note}</li>
        ))}
      </ul>
    </Alert>
  );
}
