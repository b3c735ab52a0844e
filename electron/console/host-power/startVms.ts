import { MinimeError } from '../../../src/contract/errors.ts';
import { firstOf } from '../../../src/util/words.ts';
import { ask } from '../clusters/ask.ts';
import type { OperationContext } from '../operations/operations.ts';
import type { HostSession } from '../sessions/hostSession.ts';

export const START_MS = 15 * 60_000;
const AGAIN_MS = 2000;

/** Starts the VMs that went down with a host. Resolves with the names of those that stay off, each with a finding. */
export async function tryToStart(
  { session, node, by }: { session: HostSession; node: string; by: string },
  { finding, signal }: OperationContext,
  vms: readonly { uuid: string; name: string }[],
): Promise<string[]> {
  const off: string[] = [];
  let uuids = vms.map(({ uuid }) => uuid);
  for (let waitedMs = 0; uuids.length > 0; waitedMs += AGAIN_MS) {
    if (waitedMs > 0) await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
    const order = { uuids, action: 'start', by } as const;
    const { results } = await ask(session, 'vm.power', order, { signal, timeoutMs: START_MS });
    // A host that has just booted refuses until it has started its own VMs.
    uuids = results.flatMap(({ uuid, problem }) =>
      problem?.kind === 'busy' && waitedMs < START_MS ? uuid : [],
    );
    for (const { uuid, problem } of results) {
      if (problem === undefined || uuids.includes(uuid)) continue;
      const name = vms.find((vm) => vm.uuid === uuid)?.name ?? uuid;
      off.push(name);
      finding({
        id: 'vm-not-started-again',
        severity: 'warning',
        host: node,
        subject: name,
        title: `${name} went down with ${node} and was not started again.`,
        cause: problem.message,
        remedy: problem.remedy,
      });
    }
  }
  return off;
}

/** Rejects if one stays off. */
export async function startVms(...given: Parameters<typeof tryToStart>): Promise<void> {
  const [{ node }] = given;
  const off = await tryToStart(...given);
  if (off.length > 0)
    throw new MinimeError({
      kind: 'conflict',
      host: node,
      message: `${node} is up, but has not started ${firstOf(off, 10)}.`,
      remedy: 'Fix the cause that is given for each VM, and start it under Virtual machines.',
    });
}
