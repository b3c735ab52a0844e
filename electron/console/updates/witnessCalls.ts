import { MinimeError } from '../../../src/contract/errors.ts';
import { hourMs } from '../../../src/util/units.ts';
import { clusterSeenBy, onlineMembers } from '../clusters/ask.ts';
import { findCluster, type KnownCluster } from '../clusters/clusterRef.ts';
import { presentWitness, whileLocked } from '../deploy/index.ts';
import type { CallHandlers } from '../dispatch.ts';
import type { Operations } from '../operations/operations.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { obstacleOfHosts } from './witnessGuard.ts';
import { witnessMachine } from './witnessMachine.ts';
import { previewWitness, updateWitness, type WitnessOrder } from './witnessUpdate.ts';

export interface UpdateCallsOptions {
  sessions: Sessions;
  operations: Operations;
  /** Name of the admin at this console, as shown to other admins. */
  editor: string;
}

export const createWitnessCalls = ({
  sessions,
  operations,
  editor: by,
}: UpdateCallsOptions): Pick<CallHandlers, 'update.previewWitness' | 'update.witness'> => ({
  'update.previewWitness': async ({ clusterId }) =>
    await previewWitness(
      await orderFor(sessions, findCluster(sessions.views(), clusterId), AbortSignal.timeout(hourMs)),
    ),
  'update.witness'({ clusterId }) {
    const cluster = findCluster(sessions.views(), clusterId);
    const changes = [clusterId, ...cluster.ref.members.map(({ hostId }) => hostId)];
    const title = `Update the witness of ${cluster.name}`;
    return {
      operationId: operations.start({
        ...{ kind: 'update-witness', title, changes, clusterName: cluster.name },
        // The lock on the hosts keeps other consoles from rebooting or updating one of them meanwhile.
        run: ({ signal, step }) =>
          whileLocked({ hosts: sessions.connected(), changes, signal, by, work: title }, async (locked) =>
            updateWitness(await orderFor(sessions, cluster, locked.signal), { signal: locked.signal, step }),
          ),
      }),
    };
  },
});

async function orderFor(
  sessions: Sessions,
  cluster: KnownCluster,
  signal: AbortSignal,
): Promise<WitnessOrder> {
  const { members } = cluster.ref;
  const online = () => onlineMembers(sessions, cluster);
  const hostId = await presentWitness(members, { hosts: sessions.connected(), signal });
  if (hostId === undefined)
    throw new MinimeError({
      kind: 'unreachable',
      message: `The witness of ${cluster.name} is not among the connected hosts.`,
      cause: 'Minime recognises it by its certificate, which exactly one connected machine must have.',
      remedy: 'Add the witness to Minime like a host, or connect to it. Then try again.',
    });
  const session = sessions.get(hostId);
  return {
    witness: await witnessMachine(session.view().entry.address, () => session.remote(), signal),
    clusterName: cluster.name,
    obstacle: () =>
      obstacleOfHosts(
        members.map(({ nodeName }) => nodeName),
        new Map(online().map((member) => [member.name, member.session.view().sections])),
      ),
    isVoteReported: () =>
      online().filter((member) => clusterSeenBy(member)?.witness?.votes === true).length === members.length,
  };
}
