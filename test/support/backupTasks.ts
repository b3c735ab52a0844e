import type { BackupRequest } from '../../src/contract/backups/backupRequest.ts';
import type { BackupTask } from '../../src/contract/backups/backupStatus.ts';
import type { LabConsole } from './labConsole.ts';

/** Asks a host for a task and waits for its end. Resolves with the sentence that reports its result. */
export async function runBackupTask(
  console_: LabConsole,
  node: string,
  request: BackupRequest,
): Promise<string> {
  const clusterId = (await console_.view(node)).sections.cluster?.id ?? '';
  const { id } = await console_.call('backups.ask', { clusterId, node, request });
  let task: BackupTask | undefined;
  await console_.until(`the ${request.kind} of ${request.vm.name} has ended`, ({ hosts }) => {
    task = hosts.flatMap(({ sections }) => sections.backups?.tasks ?? []).find((each) => each.id === id);
    return task?.endedAt !== undefined;
  });
  if (task?.state !== 'done') throw new Error(`The ${request.kind} did not succeed: ${JSON.stringify(task)}`);
  return task.result ?? '';
}
