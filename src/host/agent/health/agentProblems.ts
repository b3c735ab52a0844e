import type { Finding } from '../../../contract/finding.ts';
import { withTimeout } from '../../../util/time.ts';
import { configIfGood, type Host, nodeNameOf } from '../../host.ts';
/** What a status says about backups and failovers comes from the agent, and stays as it is when the agent dies. */
export async function agentProblems(host: Host, limitMs = 10_000): Promise<Finding[]> {
  if ((await configIfGood(host)) === undefined) return [];
  try {
    // No task has this ID, so the order only shows whether the agent answers.
    await withTimeout(host.agent.cancelBackupTask('none'), limitMs);
    return [];
  } catch {
    const self = await nodeNameOf(host);
    return [
      {
        id: 'agent-not-running',
        severity: 'error',
        host: self,
        title: `minime-agent does not answer: ${self} restarts no VMs and makes no backups`,
        remedy: `On ${self}, see systemctl status minime-agent.`,
      },
    ];
  }
}
