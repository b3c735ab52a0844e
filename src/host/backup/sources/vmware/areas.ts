import type { Area } from '../../../ports/vmware.ts';
import type { Extent } from '../../images/blocks.ts';

const mostAtOnce = 4096;

/** Extents from `offset` on, in which the areas are wanted. `areas`: as `joined` returns them. */
export function extentsOf(areas: readonly Area[], offset: number, length: number): Extent[] {
  let low = 0;
  let high = areas.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((areas[middle]?.start ?? 0) <= offset) low = middle + 1;
    else high = middle;
  }
  const extents: Extent[] = [];
  let at = offset;
  const reach = (position: number, wanted: boolean): void => {
    const end = Math.min(position, offset + length);
    if (end > at) extents.push({ length: end - at, wanted });
    at = Math.max(at, end);
  };
  const first = Math.max(0, low - 1);
  for (const area of areas.slice(first, first + mostAtOnce)) {
    reach(area.start, false);
    reach(area.start + area.length, true);
  }
  if (first + mostAtOnce >= areas.length) reach(offset + length, false);
  return extents;
}

/** Ascending, apart from each other, and none empty. */
export function joined(areas: readonly Area[]): Area[] {
  const all: Area[] = [];
  for (const { start, length } of areas.filter((area) => area.length > 0).sort((a, b) => a.start - b.start)) {
    const last = all.at(-1);
    if (last === undefined || last.start + last.length < start) all.push({ start, length });
    else last.length = Math.max(last.length, start + length - last.start);
  }
  return all;
}
