import type { HostSections } from '../../../../health/site/state.ts';
import { texts } from '../texts/index.ts';
import { type InventoryHost } from './inventoryHost.ts';

/** The hosts as rows of a table, headings first. */
export const hostLines = (rows: readonly InventoryHost[], sections: HostSections): string[][] => [
  texts.list.exported,
  ...rows.map(({ name, address, status, figures, platform }) => {
    const { cpuPercent, memoryFree, memoryTotal, running, system } = figures(sections);
    return [name, address, status.word, cpuPercent, memoryFree, memoryTotal, running, system, platform].map(
      (cell) => String(cell ?? ''),
    );
  }),
];
