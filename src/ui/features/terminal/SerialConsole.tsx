import type { HostIdentity } from '../../../health/site/hosts.ts';
import { useConsoleClient } from '../../store/ConsoleContext.tsx';
import { TerminalView } from './TerminalView.tsx';
import { texts } from './texts.ts';

const words = texts.serial;

/** The serial console of a VM that runs on `host`. It can be open only once at a time. */
export function SerialConsole({ host, uuid, name }: { host: HostIdentity; uuid: string; name: string }) {
  const { openStream } = useConsoleClient();
  return (
    <TerminalView
      label={words.label(name)}
      againLabel={(error) => (error?.kind === 'busy' ? words.takeOver : texts.again)}
      hint={words.hint}
      open={(after, size, events) =>
        openStream('vm.console', { hostId: host.id, uuid, takeOver: after?.kind === 'busy', size }, events)
      }
    />
  );
}
