import { Button, Switch } from '@patternfly/react-core';
import { useId, useRef, useState } from 'react';
import type { HostIdentity } from '../../../health/site/hosts.ts';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useKeyboardExit, wayOut } from '../../components/useWayOut.ts';
import { texts } from './texts.ts';
import { type ScreenState, useScreen } from './useScreen.ts';

const words = texts.screen;

interface VmScreenProps {
  host: HostIdentity;
  uuid: string;
  name: string;
}

/** The screen of a VM that runs on `host`, with its keyboard and mouse. */
export function VmScreen({ host, uuid, name }: VmScreenProps) {
  const id = useId();
  const frame = useRef<HTMLDivElement>(null);
  const [isScaled, setScaled] = useState(true);
  const [isViewOnly, setViewOnly] = useState(false);
  const { state, rfb, retry } = useScreen(frame, { hostId: host.id, uuid }, { isScaled, isViewOnly });
  const { bar, onKeyDownCapture } = useKeyboardExit();
  const isShown = state.kind === 'shown';
  return (
    <>
      <div className="mm-bar" ref={bar}>
        <Button
          variant="secondary"
          size="sm"
          isDisabled={!isShown || isViewOnly}
          onClick={() => {
            rfb?.sendCtrlAltDel();
            rfb?.focus();
          }}
        >
          {words.ctrlAltDel}
        </Button>
        <Button
          variant="secondary"
          size="sm"
          isDisabled={!isShown}
          onClick={() => void frame.current?.requestFullscreen().then(() => rfb?.focus())}
        >
          {words.fullScreen}
        </Button>
        <Switch
          id={`${id}-scaled`}
          label={words.fit}
          isChecked={isScaled}
          onChange={(_event, checked) => setScaled(checked)}
        />
        <Switch
          id={`${id}-view`}
          label={words.viewOnly}
          isChecked={isViewOnly}
          onChange={(_event, checked) => setViewOnly(checked)}
        />
        <span role="status" className="mm-view-state">
          <StateWord state={state} name={name} host={host.name} />
        </span>
      </div>
      {state.kind === 'refused' ? (
        <ErrorNotice error={state.error} retry={{ label: words.tryAgain, run: retry }} />
      ) : null}
      <div
        ref={frame}
        role="application"
        aria-label={words.label(name)}
        aria-describedby={`${id}-keys`}
        className="mm-vm-screen"
        onKeyDownCapture={onKeyDownCapture}
      />
      <p id={`${id}-keys`} className="mm-dim">
        {words.hint} {wayOut}
      </p>
    </>
  );
}

function StateWord({ state, name, host }: { state: ScreenState; name: string; host: string }) {
  switch (state.kind) {
    case 'connecting':
      return <Status tone="working">{words.connecting(host)}</Status>;
    case 'shown':
      return <Status tone="ok">{words.connected(host)}</Status>;
    case 'lost':
      return (
        <Status tone="warning">
          {state.error === undefined ? words.closed(name) : state.error.message} {words.reconnecting}
        </Status>
      );
    case 'refused':
      return null;
  }
}
