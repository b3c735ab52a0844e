/** Debian packages that this machine needs to build and run the emulated machines. */
export const machinePackages: readonly string[] = [
  'debian-archive-keyring',
  'e2fsprogs',
  'libfaketime',
  'mmdebstrap',
  'nasm',
  'openssh-client',
  'qemu-system-x86',
  'qemu-utils',
  'util-linux',
];
