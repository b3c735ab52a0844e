import { dayMs } from '../../../util/units.ts';
import { GiB } from '../fixtures/hosts.ts';

export const vaultHandlers = {
  'vault.newSheet': () => ({
    key: 'AGE-SECRET-KEY-1EXAMPLE',
    text: '# Recovery sheet\nAGE-SECRET-KEY-1EXAMPLE\n',
  }),
  'vault.set': ({ store, retention, uploadMbit = 0, sheetKey }) => ({
    address: store.address,
    mode: 'locked',
    retention: { days: 30, months: 0, ...retention },
    uploadMbit,
    points: 0,
    unproven: 0,
    hasNewKeys: sheetKey !== undefined,
    until: Date.now() + 34 * dayMs,
    monthlyUntil: Date.now() + 34 * dayMs,
    estimate: { first: 200 * GiB, perDay: 2 * GiB, stored: 450 * GiB, rate: 5_000_000 },
  }),
  'vault.remove': () => ({}),
  'vault.disks': () => ({
    disks: [{ host: 'hv1', uuid: '5A1F-0C2B', path: '/dev/sdc1', label: 'Monday', size: 4000 * GiB }],
  }),
  'vault.watch': () => ({}),
  'vault.unwatch': () => ({}),
};
