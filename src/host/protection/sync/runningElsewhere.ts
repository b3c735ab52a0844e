import { onlineMembers } from '../../cluster/survey/members.ts';
import { type Host, nodeNameOf } from '../../host.ts';

/** How long we wait for the survey of another member. */
const answerMs = 10_000;

/**
 * UUIDs of the VMs that other members run. Leaves out members that do not answer. Empty if the engine here is
 * down.
 */
export async function runningElsewhere(host: Host): Promise<Set<string>> {
  const [self, members] = await Promise.all([nodeNameOf(host), onlineMembers(host.engine).catch(() => [])]);
  const running = await Promise.all(
    members
      .filter((name) => name !== self)
      .map(async (name) => {
        try {
          return (await host.peers.call(name, 'survey', {}, { timeoutMs: answerMs })).running;
        } catch (error) {
          host.log.info({ error, host: name }, 'cannot ask a host which VMs it runs');
          return [];
        }
      }),
  );
  return new Set(running.flat().map(({ uuid }) => uuid));
}
