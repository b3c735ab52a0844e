import type { Connection } from '../../../../contract/console-api/inventory.ts';
import type { HostIdentity } from '../../../../health/site/hosts.ts';
import { CopyButton } from '../../../components/CopyButton.tsx';
import { errorText } from '../../../components/findings/findings.ts';
import { formatSpan } from '../../../components/format.ts';
import { Pair } from '../../../components/layout/Pair.tsx';
import { Panel } from '../../../components/layout/Panel.tsx';
import { Status } from '../../../components/status/Status.tsx';
import { Since } from '../../../components/time/Age.tsx';
import { useNow } from '../../../components/time/clock.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { hostStatus } from '../../host-connection/hostStatus.ts';
import { texts } from '../texts/index.ts';

const words = texts.connection;

/** The SSH connection to a host: its state, address and login. */
export function ConnectionPanel({ host }: { host: HostIdentity }) {
  const entry = useConsole((state) => state.entries[host.id]);
  const { connection } = host;
  const status = hostStatus(host, null);
  const login = `${entry?.user === undefined ? '' : `${entry.user}@`}${host.address}${entry?.port === undefined ? '' : `:${entry.port}`}`;
  return (
    <Panel title={words.title}>
      <dl className="mm-pairs">
        <Pair name={words.state}>
          <Status tone={status.tone}>{status.word}</Status> <Since at={connection.since} />
          <NextAttempt connection={connection} />
        </Pair>
        <dt>{words.address}</dt>
        <dd className="mm-code">{login}</dd>
        {entry?.identityFile === undefined ? null : (
          <>
            <dt>{words.key}</dt>
            <dd className="mm-code">{entry.identityFile}</dd>
          </>
        )}
        {connection.privilege === undefined ? null : (
          <Pair name={words.rootAccess}>
            {entry?.readOnly === true ? words.readOnly : words.privileges[connection.privilege]}
          </Pair>
        )}
        {connection.vmclVersion === undefined ? null : (
          <Pair name={words.program}>{words.version(connection.vmclVersion)}</Pair>
        )}
        {connection.error === undefined ? null : (
          <Pair name={words.lastError}>
            {connection.error.message} <CopyButton text={errorText(connection.error)} />
          </Pair>
        )}
      </dl>
    </Panel>
  );
}

function NextAttempt({ connection }: { connection: Connection }) {
  const now = useNow();
  if (connection.state !== 'reconnecting' || connection.nextAttemptAt === undefined) return null;
  const wait = connection.nextAttemptAt - now;
  return (
    <div className="mm-dim">
      {connection.attempt === undefined ? null : words.attemptFailed(connection.attempt)}{' '}
      {wait > 0 ? words.nextTry(formatSpan(wait)) : words.tryingNow}
    </div>
  );
}
