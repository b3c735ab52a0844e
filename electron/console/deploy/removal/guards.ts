import type { Node } from '../context.ts';
import type { Probe } from '../facts/probe.ts';
import { firewallsOf } from '../firewall/firewall.ts';
import { apparmorRemovalSteps } from '../plan/confinement/apparmor.ts';
import { selinuxRemovalSteps } from '../plan/confinement/selinux.ts';
import { closingSteps } from '../plan/firewall.ts';
import type { Step } from '../plan/step.ts';

/** Takes back what Minime was allowed by the firewall and the security module of a host. */
export async function guardSteps(node: Node, probe: Probe, continuesAlone: boolean): Promise<Step[]> {
  const ports = (await firewallsOf(probe)).flatMap((firewall) => closingSteps(node, 'clean', firewall));
  if (continuesAlone) return ports;
  return [
    ...ports,
    ...(await apparmorRemovalSteps(node, probe)),
    ...(await selinuxRemovalSteps(node, probe)),
  ];
}
