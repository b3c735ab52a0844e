import { serverOf } from '../../../../../../contract/host-api/sharedFileSystems.ts';
import type { Mount } from '../../../../../ports/machine.ts';
import type { Runner } from '../../../../../ports/runner.ts';

const answerMs = 5000;

/** True if the host with these addresses serves the file system. */
export async function isServedBy(
  runner: Pick<Runner, 'run'>,
  mount: Pick<Mount, 'fsType' | 'source' | 'server'>,
  addresses: readonly string[],
): Promise<boolean> {
  const name = serverOf(mount);
  if (name === undefined) return false;
  // The kernel knows the address of most servers.
  if (mount.server !== undefined) return addresses.includes(mount.server);
  if (addresses.includes(name)) return true;
  const { stdout } = await runner.run(['getent', 'ahosts', name], { timeoutMs: answerMs });
  return stdout.split('\n').some((line) => addresses.includes(line.split(/\s/)[0] ?? ''));
}
