import { Button } from '@patternfly/react-core';
import { useId, useState } from 'react';
import type { ErrorInfo } from '../../../contract/errors.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useKeyboardExit, wayOut } from '../../components/useWayOut.ts';
import { Terminal, type TerminalProps } from './Terminal.tsx';
import { texts } from './texts.ts';

interface TerminalViewProps extends Pick<TerminalProps, 'label'> {
  /** `after`: the error that ended the previous session, if any. */
  open: (
    after: ErrorInfo | undefined,
    ...rest: Parameters<TerminalProps['open']>
  ) => ReturnType<TerminalProps['open']>;
  /** Label of the button that opens the terminal again. */
  againLabel: (error: ErrorInfo | undefined) => string;
  hint: string;
}

type State = 'connecting' | 'open' | { error: ErrorInfo | undefined };

/**
 * A terminal with its state, and a button that opens it again once it has ended. Its last output stays
 * visible until then.
 */
export function TerminalView({ label, open, againLabel, hint }: TerminalViewProps) {
  const id = useId();
  const [state, setState] = useState<State>('connecting');
  const [last, setLast] = useState<{ attempt: number; error: ErrorInfo | undefined }>({
    attempt: 0,
    error: undefined,
  });
  const { bar, onKeyDownCapture } = useKeyboardExit();
  const error = typeof state === 'object' ? state.error : undefined;
  const again = () => {
    setState('connecting');
    setLast(({ attempt }) => ({ attempt: attempt + 1, error }));
  };
  return (
    <>
      <ErrorNotice error={error} retry={{ label: againLabel(error), run: again }} />
      <div className="mm-terminal-frame" onKeyDownCapture={onKeyDownCapture}>
        <Terminal
          key={last.attempt}
          label={label}
          describedBy={`${id}-keys`}
          open={(size, events) => open(last.error, size, events)}
          onOpen={() => setState('open')}
          onEnd={(reason) => setState({ error: reason })}
        />
      </div>
      <div className="mm-bar" ref={bar}>
        {typeof state === 'object' && error === undefined ? (
          <Button variant="secondary" size="sm" onClick={again}>
            {againLabel(undefined)}
          </Button>
        ) : null}
        <span role="status">
          {state === 'connecting' ? (
            <Status tone="working">{texts.connecting}</Status>
          ) : state === 'open' ? (
            <Status tone="ok">{texts.connected}</Status>
          ) : (
            <Status tone="off">{texts.closed}</Status>
          )}
        </span>
        <span id={`${id}-keys`} className="mm-dim">
          {hint} {texts.copyAndPaste} {wayOut}
        </span>
      </div>
    </>
  );
}
