import type { Finding } from '../../contract/finding.ts';

const severities: Record<Finding['severity'], string> = {
  ok: 'OK',
  info: 'Note',
  warning: 'Warning',
  error: 'Error',
};

/** An error or a finding: on the screen, and as text for a ticket or a chat. */
const error = {
  host: 'Host',
  why: 'Why',
  whatToDo: 'What to do',
  details: 'Details',
  detailsLabel: 'Error details',
  asText: {
    host: (host: string) => `Host: ${host}`,
    cause: (cause: string) => `Cause: ${cause}`,
    remedy: (remedy: string) => `What to do: ${remedy}`,
    kind: (kind: string) => `Type: ${kind}`,
    id: (id: string) => `ID: ${id}`,
    details: (details: string) => `Details:\n${details}`,
  },
};

const picker = {
  label: (label: string, chosen: number) => `${label} (${chosen} selected)`,
  find: 'Find a VM by name, host or uuid',
  placeholder: 'Name, host or uuid',
  vms: 'VMs to select, scrollable',
  more: (vms: number) => `${vms} more: search for them`,
  unknownVm: (uuid: string) => `unknown VM ${uuid}`,
};

const sync = {
  never: 'never',
  running: 'running now',
  failed: 'failed',
};

/**
 * Texts of the components that all screens share. `format.ts` and `time/moment.ts` format numbers, times
 * and sizes.
 */
export const texts = {
  windowTitle: (screen: string) => `${screen} – Minime`,
  cancel: 'Cancel',
  close: 'Close',
  moreBelow: 'Scroll down for more',
  wholeNumber: (least: number, most: number) => `Enter a whole number from ${least} to ${most}.`,
  decimalNumber: (least: number, most: number) =>
    `Enter a number from ${least} to ${most}, with at most two decimals, e.g. 1.5.`,
  confirmByTyping: (what: string, expected: string) => `To confirm, type ${what}: ${expected}`,
  copy: 'Copy details',
  copyCommand: 'Copy command',
  copied: 'Copied',
  notCopied: 'Could not copy',
  exportCsv: 'Export CSV',
  rowDetails: 'Details',
  scrollable: (list: string) => `${list}, scrollable`,
  less: (field: string) => `${field}: less`,
  more: (field: string) => `${field}: more`,
  forSpan: (span: string) => `for ${span}`,
  since: (moment: string) => `since ${moment}`,
  lastContact: (age: string) => `seen ${age}`,
  notUpToDate: 'not up to date',
  quorumDiskUse: { mirrored: 'mirrored on the hosts', notMeasured: 'not measured' },
  wayOut: 'Press Ctrl+Alt+Shift to get back to the buttons.',
  health: {
    ok: 'No problems',
    acknowledged: 'No new problems',
    warning: 'Warnings',
    error: 'Errors',
    unknown: 'Not up to date',
  },
  severities,
  error,
  sync,
  picker,
};
