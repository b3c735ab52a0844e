import { Button } from '@patternfly/react-core';
import { useState } from 'react';

import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { RemoveEmbeddedDialog } from './RemoveEmbeddedDialog.tsx';
import { TryEmbeddedButton } from './TryEmbeddedButton.tsx';
import { texts } from './texts.ts';

const words = texts.setting;

/** Creates the embedded cluster, links to it, and removes it. */
export function EmbeddedSetting() {
  const site = useConsole((state) => state.embedded);
  const [removing, setRemoving] = useState(false);
  return (
    <div className="mm-bar">
      {site === null ? (
        <>
          <TryEmbeddedButton />
          <span className="mm-dim">{words.hint}</span>
        </>
      ) : (
        <>
          <Button variant="secondary" component="a" href={routeHref({ screen: 'embedded' })}>
            {words.open}
          </Button>
          <Button variant="link" isInline onClick={() => setRemoving(true)}>
            {texts.remove.action}
          </Button>
          <span className="mm-dim">{words.summary(site.hosts.length, site.vms.length, site.folder)}</span>
        </>
      )}
      {removing ? <RemoveEmbeddedDialog close={() => setRemoving(false)} /> : null}
    </div>
  );
}
