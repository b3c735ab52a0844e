import { useState } from 'react';
import type { EmbeddedAction } from '../../../contract/console-api/embedded.ts';
import type { ErrorInfo } from '../../../contract/errors.ts';
import { useAction } from '../../components/useAction.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import { selectEmbeddedSharesNothing } from '../../store/selectors/embedded.ts';
import { type Breakage, needsSharedStorage } from './breakages.ts';

export interface Breaking {
  act: (action: EmbeddedAction, watch: string) => void;
  /** False if this site has nothing that could break in this way. */
  applies: (breakage: Breakage) => boolean;
  /** What to watch after the last action. */
  watch: string;
  pending: boolean;
  error: ErrorInfo | null;
}

export function useBreak(): Breaking {
  const call = useCall();
  const [watch, setWatch] = useState('');
  const { run, pending, error } = useAction(async (action: EmbeddedAction, then: string) => {
    setWatch('');
    await call('embedded.act', { action });
    setWatch(then);
  });
  const sharesNothing = useConsole(selectEmbeddedSharesNothing);
  const applies = (breakage: Breakage) => !(sharesNothing && needsSharedStorage(breakage));
  return { act: (action, then) => void run(action, then), applies, watch, pending, error };
}
