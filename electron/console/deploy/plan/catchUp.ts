import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { listed } from '../../../../src/contract/listed.ts';
import type { Node } from '../context.ts';
import { type Design, isJoining } from './design.ts';
import type { Inspection } from './inspection.ts';
import { commandStep, type Step } from './step.ts';

/** Each quorum disk may hold up to 1 GiB. */
const TIMEOUT_MS = 15 * 60_000;

/** Has a host fetch the record of copies and the copied quorum disks. No step if there is no source. */
export function catchUpSteps(node: Node, sources: readonly string[]): Step[] {
  const others = sources.filter((name) => name !== node.name);
  if (others.length === 0) return [];
  return [
    commandStep(node, 'storage', 'catch-up', `Fetch the state of the VMs from ${listed(others)}`, {
      argv: [hostPaths.command, 'catch-up', ...others],
      done: () => Promise.resolve(false),
      verify: false,
      timeoutMs: TIMEOUT_MS,
    }),
  ];
}

/** A new or reinstalled host votes as soon as its engine runs, so it must know by then what the members know. */
export function newcomerSteps(plan: Design, host: Inspection): Step[] {
  const isNew = ({ node, existing }: Inspection): boolean =>
    !existing.configuredResources || isJoining(plan, node);
  if (!isNew(host)) return [];
  // A member that answers no calls has never worked, or the removal of its cluster was interrupted.
  const members = plan.hosts.filter((one) => !isNew(one) && one.existing.answersPeers === true);
  return catchUpSteps(
    host.node,
    members.map(({ node }) => node.name),
  );
}
