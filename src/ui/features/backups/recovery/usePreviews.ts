import { useEffect, useState } from 'react';
import { type CallInput } from '../../../../contract/console-api/consoleApi.ts';
import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import { useCall } from '../../../store/ConsoleContext.tsx';

type Asked = CallInput<'backups.previewRestore'>;

export interface Preview {
  notes: readonly string[];
  error?: ErrorInfo;
}

const typingMs = 400;

/** The previews of these restores by UUID, as far as they are there. One at a time: each starts a program on the host. */
export function usePreviews(restores: readonly Asked[]): {
  previews: ReadonlyMap<string, Preview>;
  again: () => void;
} {
  const call = useCall();
  const [answers, setAnswers] = useState<ReadonlyMap<string, Preview>>(new Map());
  const next = restores.map((one) => JSON.stringify(one)).find((asked) => !answers.has(asked));
  useEffect(() => {
    if (next === undefined) return;
    const ask = async (): Promise<void> => {
      const answer = await call('backups.previewRestore', JSON.parse(next) as Asked).catch(
        (thrown: unknown) => ({ notes: [], error: toErrorInfo(thrown) }),
      );
      setAnswers((before) => new Map(before).set(next, answer));
    };
    const timer = setTimeout(() => void ask(), typingMs);
    return () => clearTimeout(timer);
  }, [call, next]);
  const previews = new Map<string, Preview>();
  for (const one of restores) {
    const answer = answers.get(JSON.stringify(one));
    if (answer !== undefined) previews.set(one.vm, answer);
  }
  return {
    previews,
    again: () => setAnswers(new Map([...answers].filter(([, { error }]) => error === undefined))),
  };
}
