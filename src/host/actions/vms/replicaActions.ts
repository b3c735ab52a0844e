import { MinimeError } from '../../../contract/errors.ts';
import { type HostCallParams, type HostCallResult } from '../../../contract/host-api/hostProtocol.ts';
import { lossInWords } from '../../../contract/vm/replicas.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { mustAcceptVms } from '../../copies/gate.ts';
import { startDefined } from '../../failover/start/superviseStart.ts';
import { previewOldDisks, takeOldDisks } from '../../failover/start/takeOldDisks.ts';
import { previewReplica, takeReplica } from '../../failover/start/takeReplica.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { mustHaveQuorum } from '../../ports/mustHaveQuorum.ts';
import { goingFirst, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { heldReplicas, oldDisks } from '../../replicas/records.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { poll } from '../../store/voters.ts';

/**
 * Starts a VM from this host's replica or old disks on an admin's word: beyond its loss limit, although it was off, or
 * although its host lives. Without `acceptedS`, only tells the loss.
 */
export async function startReplica(
  host: Host,
  { uuid, acceptedS, oldDisks: id, by }: HostCallParams<'replica.start'>,
): Promise<HostCallResult<'replica.start'>> {
  const { name = uuid } = (await heldReplicas.read(host, uuid)) ?? (await knownCopies(host)).get(uuid) ?? {};
  const vm = { uuid, name };
  const { lossS, warning } = await (id === undefined
    ? previewReplica(host, vm)
    : previewOldDisks(host, vm, id));
  await mustAcceptVms(host, vm.name);
  if (acceptedS === undefined) return { lossS, warning };
  await mustHaveQuorum(host, 'start replicas');
  const { startTimeoutS } = (await policyForFailover(host)).policy.failover;
  const outcome = await host.exclusively(`start-${uuid}`, async () => {
    // If it is not known when its host went off, the loss has grown while the admin decided.
    const mostS = acceptedS + decidingS;
    await (id === undefined ? takeReplica(host, vm, mostS) : takeOldDisks(host, vm, id, mostS));
    return await startDefined(host, vm, startTimeoutS);
  });
  await noteEvent(host, {
    kind: 'vm-power',
    severity: 'info',
    host: await nodeNameOf(host),
    by,
    text: `A loss of up to ${lossInWords(lossS)} was accepted for ${vm.name}.`,
  });
  // The failover that waits for it finds it here.
  await poll(host, 'members', (other) =>
    host.peers.call(other, 'vm.decide', { uuid, what: 'try-again' }, { timeoutMs: 5000 }),
  );
  if (outcome.outcome === 'running') return { lossS };
  throw new MinimeError({
    kind: 'tool-failed',
    message: `The chosen state of ${vm.name} is the VM now, but does not start.`,
    cause: 'reason' in outcome ? outcome.reason : undefined,
    remedy:
      'Repair that, and start it here. Its other states are still there: "vmcl replica states" lists them.',
  });
}

const decidingS = 300;

/** Gives up the disks from before a failover now. If no replica was made of them yet, they become it. */
export function discardOldDisks(host: Host, uuid: string, by: string | undefined): Promise<void> {
  return goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    const old = await oldDisks.read(host, uuid);
    if (old === undefined) return;
    await oldDisks.write(host, {
      ...old,
      sets: old.sets.map((set) => ({ ...set, until: 0, keptBecause: undefined })),
    });
    await noteEvent(host, {
      kind: 'backups-changed',
      severity: 'info',
      host: await nodeNameOf(host),
      by,
      text: `The disks that ${old.name} had before its failover were given up.`,
    });
  });
}
