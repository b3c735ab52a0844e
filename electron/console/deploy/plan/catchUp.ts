import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { listed } from '../../../../src/contract/listed.ts';
import type { Node } from '../context.ts';
import { type Design, isJoining } from './design.ts';
import { dispatchRestartStep } from './program.ts';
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
export function newcomerSteps(plan: Design): Step[] {
  const newcomers = plan.hosts.filter(
    ({ node, existing }) => !existing.configuredResources || isJoining(plan, node),
  );
  // A member that answers no calls has never worked, or the removal of its cluster was interrupted.
  const members = plan.hosts.filter((one) => !newcomers.includes(one) && one.existing.answersPeers === true);
  if (newcomers.length === 0) return [];
  const sources = members.map(({ node }) => node.name);
  return [
    // The members restart their SSH service, since a new host in FIPS mode gives them another kind of key.
    ...members.map(({ node }) => dispatchRestartStep(node, 'format')),
    ...newcomers.flatMap(({ node }) => catchUpSteps(node, sources)),
  ];
}
