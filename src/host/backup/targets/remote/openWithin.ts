import type { Transport } from '../../../adapters/linux/ssh/ssh.ts';
import type { Repository } from '../repository/repository.ts';
import type { Failures } from './failures.ts';
import { type Calls, repositoryCalls } from './protocol.ts';
import { openRemote } from './remoteRepository.ts';
import { RepositoryConnection } from './repositoryConnection.ts';

/** Then we give up: sshd may answer on a machine whose disk does not. */
const openingMs = 60_000;

interface Options {
  /** Of the repository, shown to admins. */
  name: string;
  failures: Failures;
  onBroken: () => void;
}

/** Opens the repository at the other end of `transport`. */
export const openWithin = (
  transport: Transport,
  { name, failures, onBroken }: Options,
): Promise<Repository> =>
  connectWithin(transport, repositoryCalls, failures, (connection) => {
    void connection.broken.then(onBroken);
    return openRemote(connection, name);
  });

export async function connectWithin<C extends Calls, T>(
  transport: Transport,
  calls: C,
  failures: Failures,
  greet: (connection: RepositoryConnection<C>) => Promise<T>,
): Promise<T> {
  const timer = setTimeout(() => transport.stop(), openingMs);
  try {
    return await greet(await RepositoryConnection.open(calls, failures, transport));
  } catch (error) {
    transport.stop();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
