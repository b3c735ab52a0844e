import { expect, it } from 'vitest';
import { sectionsOfRunFile } from './monitor.ts';

it.each([
  ['syncing', ['quorumDisks']],
  ['sync.json', ['quorumDisks', 'failover']],
  ['syncing.new', []],
  ['cpu.json', []],
  ['sync.lock', []],
  ['activity-failover.json', ['failover', 'history', 'quorumDisks', 'backups', 'trials']],
  [undefined, ['failover', 'history', 'quorumDisks', 'backups', 'trials', 'vmware']],
])(
  'a change of %s in the folder of a running host has only these sections read again: %j',
  (file, sections) => {
    expect(sectionsOfRunFile(file)).toEqual(sections);
  },
);
