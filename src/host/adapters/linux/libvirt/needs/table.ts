/**
 * Everything that libvirt's schema lets a definition contain, and how Minime knows that another host can provide it. A test
 * walks the schema, and fails on what is missing here. At run time, that counts as `unknown`.
 *
 * | treatment | |
 * |---|---|
 * | `tried` | proved by the trial start, which has it too. Or it needs nothing of a host |
 * | `checked` | the trial leaves it out, and checks it apart: by `paths` below, or by the checks of disks and devices |
 * | `adapted` | changed at the start to what the new host has (`adapt.ts`) |
 * | `unknown` | cannot be known before the real start. Shown as not proved, by the name `what` |
 */
export type Row = { is: 'tried' | 'checked' | 'adapted' } | { is: 'unknown'; what: string };

const rows = (prefix: string, row: Row, names: string): [string, Row][] =>
  names.split(/\s+/).map((name) => [`${prefix}${name}`, row]);
const tried = (prefix: string, names: string): [string, Row][] => rows(prefix, { is: 'tried' }, names);
const checked = (prefix: string, names: string): [string, Row][] => rows(prefix, { is: 'checked' }, names);
const adapted = (prefix: string, names: string): [string, Row][] => rows(prefix, { is: 'adapted' }, names);
const unknown = (what: string, prefix: string, names: string): [string, Row][] =>
  rows(prefix, { is: 'unknown', what }, names);

/** Of each device that has several kinds of source: where the definition says which, and what it means if it does not. */
export const selectors: Readonly<Record<string, readonly [place: string, otherwise: string]>> = {
  disk: ['@type', 'file'],
  filesystem: ['@type', 'mount'],
  interface: ['@type', ''],
  input: ['@type', ''],
  audio: ['@type', ''],
  hostdev: ['@type', ''],
  graphics: ['@type', ''],
  smartcard: ['@mode', ''],
  rng: ['backend/@model', 'builtin'],
  tpm: ['backend/@type', ''],
  memory: ['@model', ''],
  crypto: ['backend/@model', 'builtin'],
};

/** Devices that lead to a character device of the host. They share the rows `port:`. */
export const ports = ['serial', 'parallel', 'console', 'channel', 'redirdev'] as const;

/** `domain/NAME`, `os/NAME`: elements there. `NAME`, `NAME:KIND`: devices. `protocol:NAME`: disks on the network. */
export const table: ReadonlyMap<string, Row> = new Map([
  ...tried(
    'domain/',
    `blkiotune clock cpu cputune currentMemory defaultiothread description devices features genid idmap iothreadids iothreads
    keywrap launchSecurity memtune metadata name numatune on_crash on_lockfailure on_poweroff on_reboot os perf pm resource
    sysinfo throttlegroups title uuid vcpu vcpus`,
  ),
  ...checked('domain/', 'memory maxMemory memoryBacking seclabel'),
  ...unknown('options for QEMU itself', 'domain/', 'commandline capabilities deprecation override'),
  ...unknown(
    'settings of another hypervisor',
    'domain/',
    'bootloader bootloader_args datacenterpath namespace',
  ),

  ...tried('os/', 'bios boot bootmenu cmdline firmware loader smbios type'),
  ...checked('os/', 'acpi dtb initrd kernel nvram shim'),
  ...unknown('settings of another hypervisor', 'os/', 'init initarg initdir initenv initgroup inituser root'),

  ...tried('', 'controller emulator hub iommu memballoon nvram panic redirfilter sound video vsock watchdog'),
  ...checked('', 'pstore'),
  ...unknown('leases', '', 'lease'),
  ...unknown('shared memory', '', 'shmem'),

  ...checked('disk:', 'file block dir volume network nvme'),
  ...unknown('disks that a program or device of the host serves', 'disk:', 'vhostuser vhostvdpa'),
  ...checked('protocol:', 'nbd iscsi rbd gluster http https'),
  ...unknown('disks that are reached over the network', 'protocol:', 'ftp ftps nfs sheepdog ssh tftp vxhs'),

  ...tried('filesystem:', 'mount ram'),
  ...unknown('file systems of a container', 'filesystem:', 'bind block file template'),

  ...tried('interface:', 'bridge network direct user null'),
  ...checked('interface:', 'hostdev'),
  ...unknown(
    'network interfaces of a kind that cannot be tried',
    'interface:',
    'client ethernet internal mcast server udp vdpa vds vhostuser',
  ),

  ...tried('input:', 'keyboard mouse tablet'),
  ...checked('input:', 'evdev passthrough'),
  ...tried('audio:', 'none spice'),
  ...checked('audio:', 'file'),
  ...unknown('sound through the host', 'audio:', 'alsa coreaudio dbus jack oss pipewire pulseaudio sdl'),
  ...checked('hostdev:', 'pci usb mdev scsi scsi_host misc net storage'),

  ...tried('graphics:', 'egl-headless'),
  ...adapted('graphics:', 'vnc spice'),
  ...unknown('a screen on the host', 'graphics:', 'dbus desktop rdp sdl'),

  ...tried('port:', 'null pty vc stdio spicevmc spiceport qemu-vdagent'),
  ...checked('port:', 'dev file unix'),
  ...unknown('ports that lead to the network', 'port:', 'tcp udp'),
  ...unknown('ports that lead to a program of the host', 'port:', 'dbus nmdm pipe'),

  ...unknown('smart card reader', 'smartcard:', 'host host-certificates passthrough'),
  ...tried('rng:', 'builtin random'),
  ...unknown('random numbers from another program', 'rng:', 'egd'),
  ...tried('tpm:', 'emulator'),
  ...checked('tpm:', 'passthrough'),
  ...unknown('a TPM that another program serves', 'tpm:', 'external'),
  ...checked('memory:', 'nvdimm virtio-pmem'),
  ...unknown('memory modules', 'memory:', 'dimm virtio-mem sgx-epc'),
  ...tried('crypto:', 'builtin lkcf'),
]);

/**
 * What a host needs for a path in the definition. `exists`: that path. `folder`: the folder around it, since QEMU creates
 * the file. `elsewhere`: the trial or another check covers it, or its device is `unknown` as a whole.
 */
export type PathRule = { needs: 'exists' | 'folder'; what: string } | { needs: 'elsewhere' };

const elsewhere = (places: string): [string, PathRule][] =>
  places.split(/\s+/).map((place) => [place, { needs: 'elsewhere' }]);
const exists = (what: string, places: string): [string, PathRule][] =>
  places.split(/\s+/).map((place) => [place, { needs: 'exists', what }]);
const inFolder = (what: string, places: string): [string, PathRule][] =>
  places.split(/\s+/).map((place) => [place, { needs: 'folder', what }]);

/** By place below `<domain>` or `<devices>`. A path at any other place counts as `unknown`. */
export const paths: ReadonlyMap<string, PathRule> = new Map([
  ...elsewhere(`emulator blkiotune/device/path resource/partition os/loader os/nvram os/nvram@template os/nvram/source@file
    os/nvram/source@dev os/nvram/source@dir os/nvram/source@path os/kernel os/initrd os/dtb os/init os/initdir os/root`),
  ...exists('boot file', 'os/acpi/table os/shim'),
  ...exists('file for the firmware', 'sysinfo/entry@file'),

  ...elsewhere(
    'disk/source@file disk/source@dev disk/source@dir disk/source@path disk/source@name disk/source/host@socket',
  ),
  ...['disk', 'os/nvram'].flatMap((owner) =>
    exists(
      'file for access to a disk',
      ['config@file', 'identity@agentsock', 'identity@keyfile', 'knownHosts@path', 'reservations/source@path']
        .map((place) => `${owner}/source/${place}`)
        .join(' '),
    ),
  ),
  ...elsewhere('os/nvram/source/host@socket'),

  ...elsewhere(`filesystem/binary@path filesystem/source@dev filesystem/source@dir filesystem/source@file filesystem/target@dir
    interface/rom@file interface/source@path interface/source@dev`),
  ...exists('socket of a shared folder', 'filesystem/source@socket'),
  ...exists('network script', 'interface/script@path interface/downscript@path'),
  ...exists('network device', 'interface/backend@tap interface/backend@vhost'),
  ...inFolder('log file', 'interface/backend@logFile'),

  ...exists('input device', 'input/source@dev input/source@evdev'),
  ...elsewhere('audio/input@dev audio/output@dev audio@runtimeDir hostdev/source/block hostdev/source/char'),
  ...inFolder('sound file', 'audio@path'),
  ...exists('ROM file', 'hostdev/rom@file'),
  ...exists('GPU', 'graphics/gl@rendernode video/model/acceleration@rendernode'),
  ...inFolder('socket of the screen', 'graphics@socket graphics/listen@socket'),

  // What `source@path` of a port needs depends on its type.
  ...elsewhere('port@tty port/source@path'),
  ...inFolder('log file', 'port/log@file'),

  ...elsewhere(`smartcard/database smartcard/log@file smartcard/source@path rng/backend rng/backend/log@file rng/backend/source@path
    tpm/backend/device@path shmem/server@path lease/target@path`),
  ...inFolder('state or socket of the TPM', 'tpm/backend/source@path'),
  ...exists('persistent memory', 'memory/source/path'),
  ...inFolder('persistent store of the kernel', 'pstore/path'),
]);
