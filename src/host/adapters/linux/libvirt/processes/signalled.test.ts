import { expect, it } from 'vitest';
import { endedBySignal } from './signalled.ts';

const start = '2026-01-05 10:00:00.000+0000: starting up libvirt version: 11.3.0\n';
const signal = (rest: string) => `2026-01-05T10:01:00.0Z qemu-system-x86_64: terminating on signal ${rest}\n`;
const end = '2026-01-05 10:01:00.100+0000: shutting down, reason=shutdown\n';

it.each([
  ['kill', signal('15 from pid 7 (/bin/kill)'), true],
  ['earlyoom', signal('15 from pid 7 (/usr/bin/earlyoom)'), true],
  ['a sender that is gone', signal('1 from pid 7 (<unknown process>)'), true],
  ['the kernel', signal('2'), true],
  ['libvirtd', signal('15 from pid 9 (/usr/sbin/libvirtd)'), false],
  ['virtqemud', signal('15 from pid 8 (/usr/sbin/virtqemud)'), false],
  ['libvirtd, which QEMU may not look at', signal('15 from pid 9 (<unknown process>)'), false],
  ['nothing', '', false],
  ['kill, in an earlier run', `${signal('15 from pid 7 (/bin/kill)')}${end}${start}`, false],
])('tells whether a VM was ended from outside libvirt: %s', (_, lines, isEnded) => {
  expect(endedBySignal(`${start}${lines}${end}`, (pid) => (pid === 9 ? 'libvirtd\n' : ''))).toBe(isEnded);
});
