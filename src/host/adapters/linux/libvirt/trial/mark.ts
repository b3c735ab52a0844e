import { join } from 'node:path';
import { selfTestPrefix, type TestVm, testVmNamed } from '../../../../ports/selfTests.ts';
import { libvirtPaths } from '../paths.ts';

/**
 * Name and uuid of VMs that exist only for a test. The uuids spell "minime" and "trial", "boot" or "define" in ASCII,
 * so no real VM has them by chance. They never change, otherwise libvirt and its helpers would collect files
 * for each name or uuid.
 */
export const trialVm = { name: 'minime-trial', uuid: '6d696e69-6d65-4000-8000-747269616c00' } as const;
/** For a restore point that is started to check whether it boots. */
export const bootVm = { name: 'minime-test-boot', uuid: '6d696e69-6d65-4000-8000-626f6f740000' } as const;
/** For a definition that libvirt gets for a moment, to see whether it accepts it. */
export const definedVm = {
  name: 'minime-test-define',
  uuid: '6d696e69-6d65-4000-8000-646566696e65',
} as const;
/** It may name the UEFI variables of a real VM. */
export const undefineTrial = ['undefine', definedVm.uuid, '--keep-nvram'] as const;

const all: readonly { name: string; uuid: string }[] = [trialVm, bootVm, definedVm];

/** Every list of VMs leaves out these and the VMs of self-tests: the rest of the program never sees them. */
export const isTrialUuid = (uuid: string): boolean =>
  all.some((vm) => vm.uuid === uuid) || uuid.startsWith(selfTestPrefix.uuid);
export const isTrialName = (name: string): boolean =>
  all.some((vm) => vm.name === name) || testVmNamed(name) !== undefined;

/** True for the files that libvirt keeps for such a VM: the state of its TPM, and its UEFI variables. */
export const isTrialFile = (file: string): boolean =>
  isTrialUuid(file) ||
  testVmNamed(file) !== undefined ||
  all.some(({ name }) => file.startsWith(`${name}_VARS.`));

/**
 * Files that remain after such a VM: logs of QEMU and swtpm, its AppArmor profile, and the UEFI variables that
 * libvirt creates if the definition only asks for UEFI.
 */
export const filesLeftBy = ({ name, uuid }: TestVm): string[] => [
  join(libvirtPaths.logs, `${name}.log`),
  join('/var/log/swtpm/libvirt/qemu', `${name}-swtpm.log`),
  join('/etc/apparmor.d/libvirt', `libvirt-${uuid}`),
  join('/etc/apparmor.d/libvirt', `libvirt-${uuid}.files`),
  ...['fd', 'qcow2'].map((type) => join(libvirtPaths.nvram, `${name}_VARS.${type}`)),
];
