import type { LoadSection } from '../../../../contract/host-api/hostState.ts';
import type { VmRow } from '../../../../health/site/vms.ts';
import { texts } from '../texts/list.ts';
import { texts as states } from '../texts/states.ts';
import { protectionStatus, rowStatus } from '../vmWords.ts';
import { cpuOf } from './vmList.ts';

/** The VMs as rows of a table, headings first. */
export const vmLines = (rows: readonly VmRow[], loads: Record<string, LoadSection>): string[][] => [
  texts.csv,
  ...rows.map((row) => [
    row.name,
    row.uuid,
    rowStatus(row).word,
    protectionStatus(row).word,
    row.home,
    row.runningOn.map(({ name }) => name).join(' '),
    String(row.shown.vm.memory),
    String(row.shown.vm.vcpus),
    String(cpuOf(row, loads) ?? ''),
    states.definitions[row.sync],
  ]),
];
