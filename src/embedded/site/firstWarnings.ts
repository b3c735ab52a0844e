import { type NewAcknowledgement, problemId } from '../../contract/cluster/acknowledgement.ts';
import type { FindingId } from '../../contract/findingIds.ts';
import type { ClusterDescription } from '../description.ts';

const forHours = 30 * 24;

const known = (id: FindingId, title: string, note: string): NewAcknowledgement => ({
  problem: problemId({ id }),
  severity: 'warning',
  title,
  note,
  forHours,
});

const noJob = known('backup-no-job', 'No VM is backed up', 'Setting up backups is left for you to try.');
const noNotifications = known(
  'notifications-off',
  'Nobody would be notified',
  'Embedded hosts send nothing out of Minime.',
);
const fencingUntested = known(
  'fencing-never-tested',
  'Fencing has never been tested',
  'Killing a host under “Break it” tests it.',
);
const watchdogsUntested = known(
  'watchdog-not-tested',
  'Not every watchdog has been tested',
  'These watchdogs are simulated. You can try the test in the menu “Cluster”.',
);

/**
 * The warnings that every new site has. They are true, so the setup does not fake a test or a job to end them. It
 * acknowledges them with a reason, and the first warning that a newcomer sees is one that they have caused.
 */
export function firstWarnings({ alone, sharesNothing }: ClusterDescription): NewAcknowledgement[] {
  return [
    noJob,
    noNotifications,
    ...(alone === true ? [] : [fencingUntested]),
    ...(sharesNothing === true ? [watchdogsUntested] : []),
  ];
}
