import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { Checkbox } from '../../components/fields/Checkbox.tsx';
import { ErrorNotice } from '../../components/findings/ErrorNotice.tsx';
import { Panel } from '../../components/layout/Panel.tsx';
import { Status } from '../../components/status/Status.tsx';
import { useAction } from '../../components/useAction.ts';
import { useCall, useConsole } from '../../store/ConsoleContext.tsx';
import {
  askPermission,
  type DesktopPermission,
  desktopPermission,
  showOnDesktop,
} from '../notifications/desktop.ts';
import { NotShown } from '../notifications/NotShown.tsx';
import { texts } from './texts.ts';

const words = texts.desktop;

/** Whether the desktop notifies the admin of failovers while Minime is open. */
export function DesktopPanel() {
  const wanted = useConsole((state) => state.settings.desktopNotifications ?? true);
  const call = useCall();
  const { run, error } = useAction((on: boolean) => call('settings.set', { desktopNotifications: on }));
  const [permission, setPermission] = useState(desktopPermission);
  return (
    <Panel title={words.title}>
      <div className="mm-stack">
        <Checkbox
          label={words.label}
          description={words.hint}
          isChecked={wanted}
          isDisabled={permission === 'unsupported'}
          onChange={(on) => void run(on)}
        />
        {wanted ? (
          <Permission permission={permission} ask={() => void askPermission().then(setPermission)} />
        ) : null}
        {error === null ? null : <ErrorNotice error={error} />}
      </div>
    </Panel>
  );
}

function Permission({ permission, ask }: { permission: DesktopPermission; ask: () => void }) {
  switch (permission) {
    case 'granted':
      return <TestNotification />;
    case 'default':
      return (
        <Button variant="secondary" onClick={ask}>
          {words.allow}
        </Button>
      );
    case 'denied':
      return <Status tone="warning">{words.denied}</Status>;
    case 'unsupported':
      return <Status tone="off">{words.unsupported}</Status>;
  }
}

function TestNotification() {
  const [wasShown, setWasShown] = useState<boolean | null>(null);
  const show = () => {
    setWasShown(null);
    showOnDesktop({
      tag: 'minime-test',
      title: words.testTitle,
      body: words.testBody,
      onClick: () => undefined,
      onResult: setWasShown,
    });
  };
  return (
    <>
      <div>
        <Button variant="secondary" onClick={show}>
          {words.test}
        </Button>
      </div>
      {wasShown === true ? <p role="status">{words.accepted}</p> : null}
      {wasShown === false ? <NotShown title={words.testTitle} onClose={() => setWasShown(null)} /> : null}
    </>
  );
}
