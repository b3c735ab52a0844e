import type { Finding } from '../../../contract/finding.ts';
import { count, firstOf } from '../../../util/words.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { backupsFailingMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import type { Host } from '../../host.ts';

/** Restore points of one VM that have vanished from one repository. */
export interface Loss {
  vm: string;
  /** Oldest first. */
  points: string[];
  /** True if the VM had none left. */
  isAll?: boolean;
}

const namedVms = 10;
const notByMinime = 'Neither a retention nor an admin has deleted them through Minime.';
const remedy =
  'Check that storage, and who has access to it. Then verify the points that are left: they may need those that are gone.';

function titleOf(repository: string, losses: readonly Loss[]): string {
  const vms = firstOf(losses.map(({ vm }) => vm).sort(), namedVms);
  if (losses.every(({ isAll }) => isAll)) return `All restore points of ${vms} are gone from ${repository}`;
  const { length } = losses.flatMap(({ points }) => points);
  return `${count(length, 'restore point')} of ${vms} ${length === 1 ? 'is' : 'are'} gone from ${repository}`;
}

const linesOf = (losses: readonly Loss[]): string[] =>
  losses.slice(0, namedVms).map(({ vm, points }) => `${vm}: ${firstOf([...points].reverse(), 3)}.`);

/** The next backup makes these VMs up to date again, and would hide that their history is gone. */
export async function tellLost(
  host: Host,
  repository: string,
  losses: readonly Loss[],
  silent: readonly string[],
): Promise<void> {
  if (losses.length === 0) return;
  const text = `${titleOf(repository, losses)}.`;
  const unasked = silent.length === 0 ? [] : [`${firstOf(silent, namedVms)} could not be asked about that.`];
  const details = [...linesOf(losses), [notByMinime, ...unasked].join(' '), remedy];
  notifyInBackground(host, backupsFailingMessage(text, details));
  await noteEvent(host, { kind: 'backups-changed', severity: 'error', text, details });
}

/** Has no `host`, so that all hosts report one and the same problem. */
export const pointsLost = (repository: string, losses: readonly Loss[]): Finding => ({
  id: 'restore-points-lost',
  severity: 'error',
  subject: repository,
  title: titleOf(repository, losses),
  cause: [...linesOf(losses), notByMinime].join(' '),
  remedy: `${remedy} If you know why they are gone, acknowledge this problem.`,
});
