import { expect, it } from 'vitest';
import type { VmBackup } from '../../contract/backups/backupStatus.ts';
import { backupOf, jobFor, statusWith, vmNamed } from '../api/monitoring/testing/statuses.ts';
import { backupSummary } from './backupSummary.ts';
import type { Judged } from './health/readHealth.ts';

const withBackup = (fields: Partial<VmBackup> = {}): Judged =>
  statusWith(({ vms, backups }) => {
    vms.vms = [vmNamed('web')];
    backups.settings = { ...backups.settings, jobs: [jobFor({ kind: 'all', except: [] })] };
    backups.vms = [backupOf('web', fields)];
  });

it('a VM counts as backed up only if its point is neither late nor damaged', () => {
  const coverage = [{}, { late: true }, { damage: 'A block differs.' }].map(
    (fields) => withBackup(fields).vms[0]?.coverage,
  );
  expect(coverage).toEqual(['backed-up', 'failing', 'failing']);
});

it('the daily summary of good backups still says that the site has a problem', () => {
  const titleWith = (problems: Judged['problems']): string =>
    backupSummary({ ...withBackup(), problems }, 0).title;
  expect(titleWith([])).toBe('Backups: 1 VM, no problems.');
  expect(
    titleWith([{ id: 'fencing-never-tested', severity: 'warning', title: 'Fencing was never tested' }]),
  ).toBe('Backups: 1 VM, but the site has 1 problem.');
});
