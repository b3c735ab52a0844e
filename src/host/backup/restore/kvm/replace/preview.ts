import type { Situation } from './check.ts';
import type { Layout } from './layout.ts';

const replacesOutdated =
  'It replaces the outdated copy on this host. Any disk that the restore point lacks is taken from that copy.';

const sameAddresses = 'It keeps the MAC addresses that it has on VMware, so only one of the two may run.';

interface Found {
  /** The notes on the autostart of a VM that this host does not have. */
  autostart: readonly string[];
  /** The notes on what the VM would lack at its start. */
  missing: readonly string[];
  /** Where the VM's present definition is kept. */
  former: string | undefined;
}

/** Returns what the admin should know about a replacement, in sentences. */
export const previewNotes = (
  { otherCopies, isOutdated, isArriving }: Situation,
  { planned, notes }: Layout,
  { autostart, missing, former }: Found,
): string[] => [
  ...otherCopies,
  ...(isOutdated ? [replacesOutdated] : []),
  ...autostart,
  ...missing,
  ...planned.notes,
  ...notes,
  ...(former === undefined ? [] : [keptIn(former)]),
  ...(isArriving ? [sameAddresses] : []),
];

const keptIn = (former: string): string =>
  `Its present definition, with any UEFI variables, TPM state and list of snapshots, is kept in ${former}.`;
