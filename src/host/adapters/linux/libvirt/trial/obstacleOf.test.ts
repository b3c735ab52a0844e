import { describe, expect, it } from 'vitest';
import { isShortOfMemory, isWithoutReason, obstacleOf } from './obstacleOf.ts';

/** Mostly errors of libvirt 9.0 and QEMU 7.2 on hosts that lacked something. */
const said: [string, string][] = [
  ["Cannot get interface MTU on 'vmbr7': No such device", 'no bridge vmbr7'],
  ["Network not found: no network with matching name 'lan'", 'no virtual network lan'],
  [
    "Emulator '/usr/bin/qemu-system-x86_64' does not support machine type 'pc-q35-9.0'",
    'its QEMU does not have the machine type pc-q35-9.0',
  ],
  [
    "Emulator '/usr/bin/qemu-system-x86_64' does not support virt type 'kvm'",
    'no hardware virtualisation (KVM)',
  ],
  [
    "guest CPU doesn't match specification: extra features: hypervisor,pku, missing features: vme,pcid,x2apic,tsc-deadline,hle,invpcid",
    'its CPU lacks vme, pcid, x2apic, tsc-deadline and 2 more features',
  ],
  [
    'qemu-system-x86_64: unable to map backing store for guest RAM: Cannot allocate memory',
    'too few free huge pages',
  ],
  [
    "Secret not found: no secret with matching uuid '9a51e0c7-36bd-4d0e-8f72-c4b6a1d93e05'",
    'a secret of the VM is missing',
  ],
  ["TPM version '2.0' is not supported", 'no TPM emulator'],
  // From the sources of libvirt 9 to 11.
  ["Unable to find 'swtpm' binary in $PATH", 'no TPM emulator'],
  ["the virtiofs export directory '/srv/share' does not exist", 'no folder /srv/share'],
  ['Unable to find a satisfying virtiofsd', 'no virtiofsd, which shares folders with VMs'],
  ["cannot load AppArmor profile 'libvirt-6d696e69-6d65-4000-8000-747269616c00'", 'AppArmor refuses the VM'],
  [
    "unable to set security context 'system_u:object_r:svirt_image_t:s0:c1,c2' on '/run/x': Permission denied",
    'SELinux cannot label /run/x',
  ],
];

describe('what keeps a VM from starting', () => {
  it.each(said)('is explained in plain words: %s', (message, title) => {
    const obstacle = obstacleOf(message);
    expect(obstacle).toMatchObject({ title, cause: message });
    expect(obstacle.remedy).toMatch(/\.$/);
  });

  it('is the original message if it is unknown', () => {
    expect(obstacleOf('Something new is wrong.').title).toBe('Something new is wrong');
  });

  it('is not a temporary lack of memory', () => {
    expect(isShortOfMemory("cannot set up guest memory 'pc.ram': Cannot allocate memory")).toBe(true);
    expect(isShortOfMemory('unable to map backing store for guest RAM: Cannot allocate memory')).toBe(false);
  });

  it('recognises that QEMU ended before its reason was available', () => {
    expect(isWithoutReason('process exited while connecting to monitor')).toBe(true);
    const unread = 'Unable to seek to inode 16515687 offset 3262: Bad file descriptor';
    expect(isWithoutReason(unread)).toBe(true);
    const closed = "QEMU unexpectedly closed the monitor (vm='minime-trial')";
    expect(isWithoutReason(closed)).toBe(true);
    const ended = 'qemu-system-x86_64: terminating on signal 15 from pid 82 (/usr/sbin/libvirtd)';
    expect(isWithoutReason(`${closed}: ${ended}`)).toBe(true);
    expect(isWithoutReason('unable to map backing store for guest RAM: Cannot allocate memory')).toBe(false);
  });
});
