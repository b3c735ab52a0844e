import { expect, it } from 'vitest';
import { toolFailed } from './childRunner.ts';
import { shownCommand } from './shownCommand.ts';

const words = (text: string): string[] => text.split(' ');
const asQemu = words('setpriv --reuid=64055 --regid=64055 --init-groups');

it.each([
  ['virsh --connect qemu:///system', words('virsh --connect qemu:///system list')],
  ['guestfish --remote=7 --', words('xargs --null --arg-file=/tmp/a --exit guestfish --remote=7 --')],
  ['crm_mon --one-shot', words('env CIB_file=/proc/self/fd/3 crm_mon --one-shot')],
  [
    'qemu-img info /a',
    [
      ...asQemu,
      'sh',
      '-c',
      'test -w "$1"; shift; exec "$@"',
      'sh',
      '/a',
      ...words('nice -n 39 qemu-img info /a'),
    ],
  ],
  ['qemu-img info', ['sh', '-c', 'cat | "$@"', 'sh', ...words('timeout --signal=KILL 10 qemu-img info')]],
  [
    'e2fsck -p',
    [...words('timeout --kill-after=5 60 unshare --uts sh -c'), 'hostname "$1"; exec e2fsck -p "$2"', 'sh'],
  ],
  ['guestfish --listen', ['/bin/sh', '-c', 'mkfifo "$1" && exec nice setsid guestfish --listen 2>"$2"']],
  ['The script "blkid "$@"; echo"', ['sh', '-c', 'blkid "$@";\n echo', 'sh', '/dev/sda']],
  ['env --version', words('env --version')],
])('names the program that does the work: %s', (shown, argv) => {
  expect(shownCommand(argv)).toBe(shown);
});

it('is how the runner names a tool that failed', () => {
  const { message } = toolFailed(words('nice -n 5 qemu-img check'), { code: 2, stdout: '', stderr: 'bad' });
  expect(message).toContain('qemu-img check failed with exit code 2: bad');
  expect(message).not.toContain('nice');
});
