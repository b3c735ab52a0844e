import { expect, it } from 'vitest';
import { anonymous } from './anonymous.ts';

const names = ['kvm1', 'Lohn (München)', '/srv/acme vms', '', 'kvm', 'minime', 'test'];

it.each([
  ['addr:2001:db8:77::5 mac:52:54:00:ab:cd:ef', 'addr:ADDRESS mac:ADDRESS'],
  ['Volume group "vg_acme" not found', 'Volume group "NAME" not found'],
  ['the machine qemu-5-payrolldb has ended', 'the machine qemu-5-NAME has ended'],
  ['domain-3-payroll-of-the-head-o is busy', 'domain-3-NAME is busy'],
  ['kvm1 does not hear kvm10.', 'NAME does not hear kvm10.'],
  ['VMs of a failed host (Lohn (München)).', 'VMs of a failed host (NAME).'],
  ['No beat in /srv/acme vms/x. Look.', 'No beat in PATH. Look.'],
  ["Could not open '/home/anna m/a.iso': denied", "Could not open 'PATH': denied"],
  ['at 192.0.2.7:49152 and [2001:db8::7]:49152', 'at ADDRESS:49152 and [ADDRESS]:49152'],
  ['nas.acme.example:/export, anna@acme.example', 'NAME:PATH, NAME'],
  ['qemu+ssh://root@other:7790/system failed', 'URL failed'],
  [`export ${'ab'.repeat(16)} of minime-self-test-0123456789ab`, 'export ID of minime-self-test'],
  [
    'node=x avc: denied name="tax.img" path=2F61206220 UID="anna"',
    'node=NAME avc: denied name=NAME path=NAME UID=NAME',
  ],
  [
    'profile="libvirt-11111111-2222-4333-8444-555555555555" name="/var/log/libvirt/qemu/gone.log"',
    'profile="libvirt-ID" name="PATH"',
  ],
])('hides what is private in %s', (text, wanted) => expect(anonymous(text, names)).toBe(wanted));

it.each([
  'avc: denied { connectto } comm="qemu-kvm" path="/run/minime/restore-points.sock" scontext=system_u:system_r:svirt_t:s0:c12,c34',
  "The test VM cannot open '/usr/share/seabios/bios.bin' or /etc/libvirt/hooks/qemu.",
  'Input/output error of libvirt 11.3.0 in /var/lib/libvirt. See minime-heartbeat.service.',
])('keeps %s', (text) => expect(anonymous(text, names)).toBe(text));

it.each([
  ['Kvm-Zürich', 'KVM-ZÜRICH'],
  ['Kvm-Zürich', 'kvm-zu\u0308rich'],
  ['Kvm-Zu\u0308rich', 'kvm-zürich'],
  ['Kvm-Zürich', 'ＫＶＭ－Zurich'],
  ['Kvm-Zürich', 'xn--kvm-zrich-u9a'],
  ['Straße', 'STRASSE'],
  ['İzmir', 'izmir'],
  ['서울', '서울'.normalize('NFD')],
])('hides the name %s in the form %s', (name, form) =>
  expect(anonymous(`Größe: ${form} is full.`, [name])).toBe('Größe: NAME is full.'),
);

it.each([
  ['cannot mount nas1:/export', 'cannot mount NAME:PATH'],
  ['cannot mount \\\\nas1\\tax or //nas1/tax', 'cannot mount PATH or PATH'],
  ["storage pool 'tax 2026' is not active", "storage pool 'NAME' is not active"],
  ["no network with matching name 'office'", "no network with matching name 'NAME'"],
  ['anna@nas1, büro.müller.example, HTTPS://NAS1/tax', 'NAME, NAME, URL'],
  ['a line that was cut: name="/home/anna m/ta', 'a line that was cut: name="PATH'],
  ['ip_10.1.2.3 and 10.1.2.3_443 in 2001:db8::', 'ip_ADDRESS and ADDRESS_443 in ADDRESS'],
  ['cannot open C:\\acme\\vm or acme.corp.service', 'cannot open PATH or NAME'],
  ['Kvm-Z\\303\\274rich, kunde%20müller or qemu\\x2d1\\x2dtax is 90% full', 'NAME, NAME or NAME is 90% full'],
])('hides names that the host does not know in %s', (text, wanted) =>
  expect(anonymous(text, [])).toBe(wanted),
);

it('lets no name uncover what overlaps it', () => {
  expect(anonymous('10.1.2.3 target=tax, red hot tin', ['10', 'target', 'red hot', 'hot tin'])).toBe(
    'ADDRESS NAME=NAME NAME',
  );
});

it.each(['a-', 'a.', 'a+', 'A', "'/", 'name="', 'a:', '1.', 'a%', 'a\\'])(
  'gets through a long run of %s',
  (piece) => {
    expect(anonymous(`${piece.repeat(100_000)}"\nkvm1 is full.`, names).slice(-14)).toBe('\nNAME is full.');
  },
);
