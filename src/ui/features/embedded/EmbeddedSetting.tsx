import { Button } from '@patternfly/react-core';
import { DialogButton } from '../../components/dialogs/DialogButton.tsx';
import { routeHref } from '../../routes/routes.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { RemoveEmbeddedDialog } from './RemoveEmbeddedDialog.tsx';
import { TryEmbeddedButton } from './TryEmbeddedButton.tsx';
import { texts } from './texts.ts';

const words = texts.setting;

/** Creates the embedded cluster, links to it, and removes it. */
export function EmbeddedSetting() {
  const site = useConsole((state) => state.embedded);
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
          <DialogButton text={texts.remove.action} variant="link" isInline>
            {(close) => <RemoveEmbeddedDialog close={close} />}
          </DialogButton>
          <span className="mm-dim">{words.summary(site.hosts.length, site.vms.length, site.folder)}</span>
        </>
      )}
    </div>
  );
}
