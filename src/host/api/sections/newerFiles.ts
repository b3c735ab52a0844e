import type { Finding } from '../../../contract/finding.ts';
import { newerRemedy } from '../../../contract/stored/stored.ts';
import { newerBackupMemory } from '../../backup/schedule/memory.ts';
import { newerJournal } from '../../history/journal.ts';
import { newerRecords } from '../../history/store.ts';
import type { Host } from '../../host.ts';
import { newerPolicyCopy } from '../../policy/policyInForce.ts';
import { newerTrials } from '../../run-files/trials.ts';
import { newerLateMoves } from '../../sync/lateMoves.ts';

const mostNamed = 5;

/** Reports the files of a newer release that this host does without. Their readers take them as empty. */
export async function newerFileProblems(host: Host, nodeName: string): Promise<Finding[]> {
  const looks = [newerJournal, newerTrials, newerBackupMemory, newerLateMoves, newerPolicyCopy];
  // A disk that cannot be read is a problem of its own.
  const results = await Promise.allSettled([...looks.map((look) => look(host)), newerRecords(host.paths)]);
  const newer = results.flatMap((result) => (result.status === 'fulfilled' ? (result.value ?? []) : []));
  if (newer.length === 0) return [];
  return [
    {
      id: 'files-newer',
      severity: 'warning',
      host: nodeName,
      title: `${nodeName} cannot use ${newer.length === 1 ? 'a file' : `${newer.length} files`} of a newer Minime.`,
      cause: newer
        .slice(0, mostNamed)
        .map(({ message }) => message)
        .join(' '),
      remedy: newerRemedy,
    },
  ];
}
