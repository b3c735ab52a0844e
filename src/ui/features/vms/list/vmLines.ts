import type { LoadSection } from '../../../../contract/host-api/hostState.ts';
import { type BackupRow } from '../../../../health/site/backups.ts';
import { type ShownVm } from '../rows/shownVm.ts';
import { texts } from '../texts/list.ts';
import { texts as states } from '../texts/states.ts';
import { cpuOf } from './vmList.ts';

const isoTime = (at: number | undefined): string => (at === undefined ? '' : new Date(at).toISOString());

/** The VMs as rows of a table, headings first. */
export const vmLines = (
  rows: readonly ShownVm[],
  loads: Record<string, LoadSection>,
  backups: ReadonlyMap<string, BackupRow>,
): string[][] => [
  texts.csv,
  ...rows.map((row) => [
    row.name,
    row.uuid,
    row.status.word,
    row.protection.word,
    row.home,
    row.runningOn.map(({ name }) => name).join(' '),
    String(row.memory),
    String(row.vcpus),
    String(cpuOf(row, loads) ?? ''),
    row.sync === undefined ? '' : states.definitions[row.sync],
    row.platform,
    isoTime(backups.get(row.uuid)?.last?.at),
  ]),
];
