import { expect, it } from 'vitest';
import { denialsIn, recentDenials, withDenials } from './denials.ts';

const bind = (pid: number): string =>
  `avc:  denied  { name_bind } for  pid=${pid} comm="sshd" src=7790 scontext=system_u:system_r:sshd_t:s0-s0:c0.c1023 tcontext=system_u:object_r:unreserved_port_t:s0 tclass=tcp_socket permissive=0`;
const audited = (at: number, text: string): string => `type=AVC msg=audit(${at}.120:77): ${text}`;
const connect =
  '1005.250000 kernel: audit: type=1400 audit(1005.249:9): apparmor="DENIED" operation="connect" profile="libvirt-6d696e69" name="/run/minime/restore-points.sock" pid=7 comm="qemu-system-x86" requested_mask="wr" denied_mask="wr"';

it('names each denial once, the newest first', () => {
  const log = [
    audited(1001, bind(1)),
    `${audited(1003, bind(2))}\u001dUID="anna"`,
    `1001.120000 audit[1]: AVC ${bind(1)}`,
    connect,
  ];
  expect(denialsIn(log.join('\n'), 1000)).toEqual([
    { by: 'AppArmor', line: connect },
    { by: 'SELinux', line: audited(1003, bind(2)) },
  ]);
});

it.each([
  ['an earlier one', audited(999, bind(1))],
  ['one that was only logged', audited(1001, bind(1).replace('permissive=0', 'permissive=1'))],
  ['a profile that only complains', connect.replace('DENIED', 'ALLOWED')],
  ['that of another service', audited(1001, bind(1).replace('7790', '2222'))],
])('leaves out %s', (_, line) => expect(denialsIn(line, 1000)).toEqual([]));

it('limits what a log can put on the screen', () => {
  const log = [1, 2, 3, 4].map((n) => `${connect} \u001b[2J${String(n).repeat(5000)}`);
  const text = denialsIn(log.join('\n'), 0)
    .map(({ line }) => line)
    .join('');
  expect(text.length).toBeLessThan(2500);
  expect(text).not.toContain('\u001b');
});

it("adds the line to an error, by the host's clock, even if one log cannot be read", async () => {
  const exec = async (tool?: string) => {
    if (tool === 'tail') throw new Error('timed out');
    return { stdout: tool === 'date' ? '1010\n' : connect };
  };
  const error = { kind: 'tool-failed', message: 'QEMU may not use a file.' } as const;
  expect(await withDenials(error, () => recentDenials(exec, 8000))).toMatchObject({
    ...error,
    cause: `AppArmor denied an access at that time: ${connect}`,
  });
  expect(await withDenials(error, () => recentDenials(exec, 1000))).toBe(error);
});
