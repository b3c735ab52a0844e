import { watchdogVerdict } from '../../../../src/contract/cluster/watchdogTest.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { ClusterRef, ProofContext } from '../context.ts';
import { anotherNode, awaitReturn, step } from './fenceTest.ts';
import { withVmcl } from './vmclSession.ts';

/** The host that measures gives up after a quarter of an hour, with a better message. */
const TEST_MS = 25 * 60_000;

/**
 * Has a host reset by its watchdog, and waits until it is a member again. `by` is the admin who started the
 * test. Throws `conflict` if the host cannot be spared, `tool-failed` if the watchdog fails, and `timeout` if
 * the host does not return.
 */
export async function watchdogTest(
  cluster: ClusterRef,
  target: string,
  context: ProofContext,
  by: string,
): Promise<void> {
  const { reporter, resources, signal } = context;
  const node = anotherNode(cluster, target, context, `to measure the watchdog of ${target}`);
  const id = `watchdog-test/${target}/reset`;
  const title = `${node.name} measures how soon the watchdog resets ${target}`;
  reporter.step(id, { host: target, title, state: 'running' });
  await step(context, id, async () => {
    const result = await withVmcl(node, resources.version, signal, (client) =>
      client.call(
        'watchdog.test',
        { target, by },
        { signal, timeoutMs: TEST_MS, onProgress: (detail) => reporter.step(id, { detail }) },
      ),
    );
    const verdict = watchdogVerdict(target, result);
    const { title: message, cause, remedy } = verdict;
    if (result.outcome !== 'passed')
      throw new MinimeError({ kind: 'tool-failed', host: target, message, cause, remedy });
    reporter.step(id, { detail: `${target} has booted again.` });
    reporter.finding(verdict);
  });
  await awaitReturn(node, target, context);
}
