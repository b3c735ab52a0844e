import { toErrorInfo } from '../../../src/contract/errors.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { RemoteHost } from '../ssh/remoteHost.ts';

const TIMEOUT_MS = 15_000;

/**
 * Adds an entry about a deployment to the history of the cluster. The first host that accepts it informs the
 * others. Resolves with null, or with the reason if no host accepted it. Never rejects, since the deployment
 * itself is done.
 */
export async function noteDeployment(
  remotes: readonly RemoteHost[],
  { text, by }: { text: string; by: string },
): Promise<string | null> {
  let problem = 'No host of it is connected.';
  for (const remote of remotes) {
    try {
      const argv = [hostPaths.command, 'note', `--by=${by}`, '--', text];
      const { code, stderr } = await remote.exec(argv, { asRoot: true, timeoutMs: TIMEOUT_MS });
      if (code === 0) return null;
      problem = stderr.trim();
    } catch (error) {
      problem = toErrorInfo(error).message;
    }
  }
  return problem;
}
