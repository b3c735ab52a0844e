import { join } from 'node:path';
import type { Variant } from '../machines/image.ts';

const here = (name: string): string => join(import.meta.dirname, name);

/** A single host that enforces Debian's policy from its first boot. */
export const withSelinux: Variant = {
  packages: ['selinux-policy-default', 'auditd'],
  hook: here('customize.sh'),
  inputs: [here('init.sh'), here('lab.cil')],
  // Labels are extended attributes, which a kernel without SELinux can write too. Emulated, this would take minutes.
  lastCommand: ['setfiles', '-F', '-m', '/etc/selinux/default/contexts/files/file_contexts', '/'],
  kernelOptions: ['security=selinux'],
};
