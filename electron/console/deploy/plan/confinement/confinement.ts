import { apparmorFileOf } from '../../../../../src/provision/apparmor.ts';
import type { Node } from '../../context.ts';
import type { Probe } from '../../facts/probe.ts';
import type { Step } from '../step.ts';
import { apparmorStep } from './apparmor.ts';
import { hasSelinux, selinuxStep } from './selinux.ts';

/** The security modules that confine QEMU, sshd and systemd on a host. */
export interface Confinement {
  selinux: boolean;
  apparmorFile?: string | undefined;
}

export async function confinementOf(probe: Probe): Promise<Confinement> {
  const [selinux, apparmorFile] = await Promise.all([hasSelinux(probe), apparmorFileOf(probe)]);
  return { selinux, apparmorFile };
}

/** After the files are installed, and before `units` start. */
export const confinementSteps = (
  node: Node,
  { selinux, apparmorFile }: Confinement,
  units: readonly string[],
): Step[] => [
  ...(selinux ? [selinuxStep(node, units)] : []),
  ...(apparmorFile === undefined ? [] : [apparmorStep(node, apparmorFile)]),
];
