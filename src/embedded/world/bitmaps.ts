import { type Guest } from './boot.ts';

/** Stands for the overlay of a move. */
export const overlayBitmap = 'overlay';

/** Tracks a write of the guest, as QEMU does. */
export function noteWrite(guest: Guest, block: number): void {
  guest.writes = (guest.writes ?? 0) + 1;
  for (const blocks of guest.bitmaps?.values() ?? []) blocks.add(block);
}
