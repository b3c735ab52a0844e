import { Alert } from '@patternfly/react-core';
import { useEffect, useState } from 'react';
import type { PointView } from '../../../../contract/backups/backupWork.ts';
import { leftOutText } from '../../../../contract/backups/leftOut.ts';
import { type OfferedObject } from '../../../../contract/backups/site.ts';
import type { CallInput } from '../../../../contract/console-api/consoleApi.ts';
import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import { ErrorNotice } from '../../../components/findings/ErrorNotice.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { useCall } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';

type Preview = CallInput<'backups.previewRestore'>;

/** Each preview starts a program on the host, so not for every letter. */
const typingMs = 400;

interface Answer {
  notes: readonly string[];
  generation?: string | undefined;
  lacking?: readonly OfferedObject[] | undefined;
  error?: ErrorInfo;
}

interface RestorePreview extends Answer {
  isPending: boolean;
  again: () => void;
}

/** `restore`: null while the form is not complete. */
export function useRestorePreview(restore: Preview | null): RestorePreview {
  const call = useCall();
  const asked = JSON.stringify(restore);
  const [last, setLast] = useState<Answer & { asked: string }>();
  const answer = last?.asked === asked ? last : undefined;
  const isPending = restore !== null && answer === undefined;
  useEffect(() => {
    if (!isPending) return;
    let isCurrent = true;
    const preview = async (): Promise<void> => {
      const given = await call('backups.previewRestore', JSON.parse(asked) as Preview).catch(
        (thrown: unknown) => ({ notes: [], error: toErrorInfo(thrown) }),
      );
      if (isCurrent) setLast({ ...given, asked });
    };
    const timer = setTimeout(() => void preview(), typingMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [call, asked, isPending]);
  return { notes: [], ...answer, isPending, again: () => setLast(undefined) };
}

/** What a restore changes besides the data, and what its point lacks. */
export function RestoreNotes({ point, preview }: { point: PointView; preview: RestorePreview }) {
  const { notes: told, error, isPending, again } = preview;
  const lacking = (point.leftOut ?? []).map(leftOutText);
  const notes = [...lacking.filter((text) => !told.some((note) => note.startsWith(text))), ...told];
  return (
    <>
      {notes.length === 0 ? null : (
        <Alert variant="info" isInline component="p" title={texts.restore.notes}>
          <ul className="mm-lines">
            {notes.map((note) => (
              <li key={note}>{note}</li>
            ))}
          </ul>
        </Alert>
      )}
      {isPending ? <Status tone="working">{texts.restore.checking}</Status> : null}
      <ErrorNotice error={error} retry={{ label: texts.restore.checkAgain, run: again }} />
    </>
  );
}
