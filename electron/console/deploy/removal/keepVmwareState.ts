import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { releaseLacksCommand } from '../../ssh/command/releaseLacksCommand.ts';
import type { DeployContext, Node } from '../context.ts';
import { probeOf } from '../facts/probe.ts';

export const hasQuorum = async ({ remote }: Node, signal: AbortSignal): Promise<boolean> =>
  /^Quorate:\s+Yes/m.test((await probeOf(remote, signal).exec('corosync-quorumtool', '-s')).stdout);

/** A failure does not stop the change: the host has its regular copy, which is some seconds old as a rule. */
export async function keepVmwareState(node: Node, { signal, reporter }: DeployContext): Promise<void> {
  const { code, stderr } = await probeOf(node.remote, signal).exec(hostPaths.command, 'keep-vmware-state');
  // A repeated attempt has no engine, and has done this before.
  if (code === 0 || releaseLacksCommand(stderr) || !(await hasQuorum(node, signal))) return;
  reporter.finding({
    id: 'vmware-journal-not-saved',
    severity: 'warning',
    host: node.name,
    title: `${node.name} could not fetch the last state of the VMware hosts.`,
    cause: stderr.trim().slice(0, 1000),
    remedy: 'If you have any, check that their VMs run: one that has just gone down may not be restarted.',
  });
}
