import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MachineImage } from './image.ts';
import { slowdown } from './slowMotion.ts';

export const hostNames = ['n1', 'n2'] as const;
export type HostName = (typeof hostNames)[number];
export type MachineName = HostName | 'nas';

/** Addresses are made of this number, here and in init.sh. */
const numbers: Record<MachineName, number> = { nas: 0, n1: 1, n2: 2 };

export const heartbeatAddress = (host: HostName): string => `10.99.1.1${numbers[host]}`;
export const poisonPill = { file: 'poison-pill.raw', device: '/dev/disk/by-id/virtio-poison-pill' };

/** A cable is a pair of UDP ports on the loopback address. While one end is off, packets to it are lost. */
export type Cable = readonly [number, number];

export interface Room {
  /** Has the shared disk, and a folder for each machine. */
  folder: string;
  image: MachineImage;
  sshPorts: Record<MachineName, number>;
  cables: Record<'heartbeat' | HostName, Cable>;
}

/** The QEMU of one machine. It writes its console to `console.log`, and speaks QMP on standard I/O. */
export function qemuCommand(name: MachineName, room: Room): string[] {
  const own = join(room.folder, name);
  const uuid = `6d696e69-6d65-4000-8000-00000000001${numbers[name]}`;
  const kernelLine = [
    ...['root=/dev/vda', 'rootfstype=ext4', 'rw', 'console=ttyS0', 'quiet', 'net.ifnames=0'],
    ...['init=/usr/local/sbin/lab-init', `number=${numbers[name]}`],
    ...clockOptions(),
    ...(room.image.kernelOptions ?? []),
    // These cost much time when emulated, and change nothing that the product sees.
    ...['mitigations=off', 'init_on_alloc=0', 'cryptomgr.notests'],
    // With libraries at the same addresses in every process, QEMU translates them once: programs start three times as fast.
    'norandmaps',
    // Its animation of the jobs that it waits for would slow them down.
    'systemd.show_status=no',
    'systemd.setenv=VMCL_SELF_TEST=manual',
  ];
  const management = `net=10.99.0.0/24,hostfwd=tcp:127.0.0.1:${room.sshPorts[name]}-10.99.0.1${numbers[name]}:22`;
  return [
    'qemu-system-x86_64',
    // Not q35, whose chipset has a second watchdog. Without SVM, the hosts emulate their guests too.
    ...['-nodefaults', '-display', 'none', '-machine', 'pc', '-accel', 'tcg', '-cpu', 'qemu64,-svm'],
    // By default, a host takes VMs only while 2 GiB stay free, and its own services use over 1 GiB at
    // times. Memory that is not used costs nothing.
    ...['-m', name === 'nas' ? '512' : '4096', '-uuid', uuid, '-qmp', 'stdio'],
    ...['-kernel', room.image.kernel, '-initrd', room.image.initrd, '-append', kernelLine.join(' ')],
    ...['-chardev', `file,id=console,path=${own}/console.log,append=on`, '-serial', 'chardev:console'],
    ...['-drive', `if=none,id=system,file=${own}/system.qcow2,format=qcow2`],
    ...['-device', 'virtio-blk-pci,drive=system'],
    ...['-drive', `if=none,id=identity,file=${own}/identity.tar,format=raw,readonly=on`],
    ...['-device', 'virtio-blk-pci,drive=identity'],
    ...card(0, `00:1${numbers[name]}`, `user,restrict=on,${management}`),
    ...(name === 'nas' ? serverParts(room) : hostParts(name, room)),
  ];
}

/**
 * On a busy machine, a kernel mismeasures its time stamp counter, and its clock then runs twice as fast or more. The
 * emulated counter is that of this machine, whose kernel shows its rate as two BogoMIPS for each MHz. libfaketime cannot
 * slow it down, so a second has more of its ticks.
 */
function clockOptions(): string[] {
  const bogomips = /^bogomips\s*: ([\d.]+)$/m.exec(readFileSync('/proc/cpuinfo', 'utf8'))?.[1];
  if (process.arch !== 'x64' || bogomips === undefined) return ['no_timer_check', 'tsc=unstable'];
  return ['no_timer_check', 'tsc=reliable', `tsc_early_khz=${Math.round(Number(bogomips) * 500 * slowdown)}`];
}

const serverParts = ({ cables }: Room): string[] =>
  hostNames.flatMap((host) => card(numbers[host], `02:2${numbers[host]}`, plug(cables[host], 1)));

const hostParts = (name: HostName, { folder, cables }: Room): string[] => [
  ...card(1, `01:1${numbers[name]}`, plug(cables.heartbeat, name === 'n1' ? 0 : 1)),
  ...card(2, `02:1${numbers[name]}`, plug(cables[name], 0)),
  ...['-drive', `if=none,id=pill,file=${folder}/${poisonPill.file},format=raw,cache=unsafe`],
  ...['-device', 'virtio-blk-pci,drive=pill,serial=poison-pill,share-rw=on'],
  ...['-device', 'i6300esb', '-action', 'watchdog=reset'],
];

const card = (index: number, macEnd: string, network: string): string[] => [
  ...['-netdev', `${network},id=net${index}`],
  ...['-device', `virtio-net-pci,netdev=net${index},mac=52:54:00:00:${macEnd},romfile=`],
];

const plug = (cable: Cable, end: 0 | 1): string =>
  `socket,localaddr=127.0.0.1:${cable[end]},udp=127.0.0.1:${cable[end === 0 ? 1 : 0]}`;
