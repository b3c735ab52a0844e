import type { CopyLabel, NamedCopy } from '../../../contract/vm/copies.ts';

const theCopy = ({ name, host }: NamedCopy): string => `the copy of ${name} on ${host}`;

export const texts = {
  label: ({ standing }: CopyLabel) => `${standing} copy`,
  on: ({ standing, host }: CopyLabel & NamedCopy) => `${standing} copy on ${host}`,
  where: (host: string, runs: boolean) => (runs ? `running on ${host}` : `on ${host}`),
  replaced: 'replaced',
  running: 'running',
  silent: 'Its host does not answer.',
  actions: {
    choose: 'Make it the VM',
    discard: 'Remove this copy',
    'shut-down': 'Shut down this copy',
    'force-off': 'Force off this copy',
  },
  titles: {
    choose: (copy: NamedCopy) => `Make ${theCopy(copy)} the VM?`,
    discard: (copy: NamedCopy) => `Remove ${theCopy(copy)}?`,
    'shut-down': (copy: NamedCopy) => `Shut down ${theCopy(copy)}?`,
    'force-off': (copy: NamedCopy) => `Force off ${theCopy(copy)}?`,
  },
  stops: {
    'shut-down': 'Its guest is asked to shut down. If it keeps running, force it off.',
    'force-off': 'What its guest has not written to its disks is lost.',
  },
  onlyThis: (name: string) => `This does not affect any other copy of ${name}.`,
  wasTheVm: 'This copy was the VM until',
  checking: 'Asking the hosts what this would lose',
  checkAgain: 'Check again',
};
