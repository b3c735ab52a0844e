import type { Transport } from '../../../linux/ssh/ssh.ts';
import type { Repository } from '../repository/repository.ts';
import type { Failures } from './failures.ts';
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
export async function openWithin(
  transport: Transport,
  { name, failures, onBroken }: Options,
): Promise<Repository> {
  const timer = setTimeout(() => transport.stop(), openingMs);
  try {
    const connection = await RepositoryConnection.open(failures, transport);
    void connection.broken.then(onBroken);
    return await openRemote(connection, name);
  } catch (error) {
    transport.stop();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
