import { XMLBuilder } from 'fast-xml-parser';
import { sharedMountPoint } from './names.ts';

export interface GuestOptions {
  /** Any name that libvirt accepts: blanks, quotes and non-ASCII letters are allowed, a slash is not. */
  name: string;
  /** Debian with systemd, the guest agent and a database that it writes to, instead of a boot sector. */
  real?: boolean;
  /** Default 96, 160 with `nvram` (for firmware and kernel), or 256 with `real`. */
  memoryMiB?: number;
  /** Default 1. */
  vcpus?: number;
  /** On the shared directory (default), or on the host's own disk, so no other host can start it. */
  disk?: 'shared' | 'local';
  /** A network card on this bridge of the host (`vmbr0` exists on all). None by default. */
  bridge?: string;
  /** UEFI firmware with its own NVRAM file. Boots some seconds slower. */
  nvram?: boolean;
  /**
   * A screen, on which the firmware shows its boot menu for a minute. `vnc` adds a VNC server with a
   * password.
   */
  screen?: 'vnc' | 'without-server';
  /** True if libvirt should start it with the host. Default false. */
  autostart?: boolean;
}

export const localDirectory = '/var/lib/libvirt/images';
const firmware = '/usr/share/OVMF';

export const guestDiskName = (vm: string): string => `${vm}.qcow2`;
export const guestDiskPath = (options: GuestOptions): string =>
  `${options.disk === 'local' ? localDirectory : sharedMountPoint}/${guestDiskName(options.name)}`;
export const guestNvramPath = (vm: string): string => `/var/lib/libvirt/qemu/nvram/${vm}_VARS.fd`;

/**
 * The libvirt domain of a guest. It is emulated, so KVM is not needed. It runs image/guest.asm, or with
 * `nvram` image/guest-init.sh on a kernel, or with `real` the system in real-guest/.
 */
export function guestXml(options: GuestOptions): string {
  const uefi = {
    kernel: `${sharedMountPoint}/boot/vmlinuz`,
    initrd: `${sharedMountPoint}/boot/initrd`,
    cmdline: 'console=ttyS0 quiet panic=-1',
    loader: { '@readonly': 'yes', '@type': 'pflash', '#': `${firmware}/OVMF_CODE_4M.fd` },
    nvram: { '@template': `${firmware}/OVMF_VARS_4M.fd`, '#': guestNvramPath(options.name) },
  };
  const nic = {
    interface: { '@type': 'bridge', source: { '@bridge': options.bridge }, model: { '@type': 'virtio' } },
  };
  const screen = {
    video: { model: { '@type': 'vga' } },
    ...(options.screen === 'vnc'
      ? { graphics: { '@type': 'vnc', '@port': '-1', '@listen': '127.0.0.1', '@passwd': 'lab-only' } }
      : {}),
  };
  const real = options.real === true;
  const agent = {
    channel: { '@type': 'unix', target: { '@type': 'virtio', '@name': 'org.qemu.guest_agent.0' } },
  };
  const usualMemoryMiB = options.nvram === true ? 160 : 96;
  const bootmenu = { '@enable': 'yes', '@timeout': '60000' };
  const domain = {
    '@type': 'qemu',
    name: options.name,
    memory: { '@unit': 'MiB', '#': options.memoryMiB ?? (real ? 256 : usualMemoryMiB) },
    vcpu: options.vcpus ?? 1,
    os: {
      type: { '@arch': 'x86_64', '@machine': 'q35', '#': 'hvm' },
      ...(options.nvram === true ? uefi : { boot: { '@dev': 'hd' } }),
      ...(options.screen === undefined ? {} : { bootmenu }),
    },
    features: { acpi: '' },
    clock: { '@offset': 'utc' },
    on_poweroff: 'destroy',
    on_reboot: 'restart',
    on_crash: 'destroy',
    devices: {
      emulator: '/usr/bin/qemu-system-x86_64',
      disk: {
        '@type': 'file',
        '@device': 'disk',
        // The guest's writes must survive a host failure, and a boot sector cannot request a flush.
        driver: { '@name': 'qemu', '@type': 'qcow2', ...(real ? {} : { '@cache': 'writethrough' }) },
        source: { '@file': guestDiskPath(options) },
        target: { '@dev': 'vda', '@bus': 'virtio' },
      },
      ...(options.bridge === undefined ? {} : nic),
      ...(options.screen === undefined && !real ? {} : screen),
      ...(real ? agent : {}),
      serial: { '@type': 'pty', target: { '@port': '0' } },
    },
  };
  const builder = new XMLBuilder({
    ignoreAttributes: false,
    attributeNamePrefix: '@',
    textNodeName: '#',
    format: true,
  });
  return builder.build({ domain });
}
