import { MinimeError } from '../../contract/errors.ts';
import type { CopyEntry } from '../../contract/vm/copies.ts';
import { type NamedVm } from '../copies/entry.ts';
import { readEntry } from '../copies/majority.ts';
import { type Host, nodeNameOf } from '../host.ts';
import { parseDomain } from '../linux/libvirt/definitions/domainXml.ts';
import { usesReplica } from '../protection/portability/findings.ts';
import { PortabilityReader } from '../protection/portability/reader.ts';
import { type Definition } from '../quorum-disk/format.ts';
import { goingFirst, replicaInUse, replicaLock } from '../replicas/locks.ts';
import { judgeReplica } from '../replicas/loss.ts';
import { canStart, type Held, heldReplicas, oldDisks } from '../replicas/records.ts';
import { isReplicated } from '../replicas/settings.ts';
import { mustBeLost, mustBeReleased } from './handOver.ts';
import { notAccepted, switchToState } from './switchToState.ts';

/**
 * Makes this host's replica the VM, defined and wanted here. Resolves with the seconds that this loses at most.
 * Only an admin's order has `acceptedS`, the loss beyond the limit that the admin has agreed to.
 */
export function takeReplica(
  host: Host,
  { uuid, name }: NamedVm,
  acceptedS?: number,
): Promise<number | undefined> {
  const isOrdered = acceptedS !== undefined;
  return goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    if (isOrdered || (await heldReplicas.read(host, uuid))?.taken !== undefined)
      await host.backupWork.do('settle-replica', { vm: uuid });
    // Each read asks the cluster engine, which is slow just after a fencing, so the checks below share this one.
    const found = await readEntry(host, { uuid, name });
    const current = found?.current;
    const hasChoice = isOrdered && (await heldReplicas.read(host, uuid)) !== undefined;
    // The answer to an earlier start was lost. Or it was restored here, which is no loss of a replica.
    if (current?.copy.host === (await nodeNameOf(host)) && !hasChoice) return current.lostS;
    const { entry, held, lossS, obstacle } = await mustBeStartable(host, { uuid, name }, found, isOrdered);
    if (obstacle !== undefined && lossS > (acceptedS ?? -1)) throw notAccepted('Its replica', lossS, entry);
    await switchToState(
      host,
      { ...entry, name },
      {
        cause: 'failover',
        definition: held.definition,
        lossS,
        release: (mark) =>
          isOrdered ? mustBeReleased(host, entry, mark) : mustBeLost(host, held, held.from),
        place: (mark) => host.backupWork.do('place-replica', { vm: uuid, mark, isMove: false }),
      },
    );
    return lossS;
  });
}

interface StartableReplica {
  entry: CopyEntry;
  held: Held;
  lossS: number;
  /** Why the replica starts only on an admin's word. */
  obstacle: string | undefined;
  warning: string | undefined;
}

/** Tells what an admin's order to start the replica would do, and rejects if it would be refused. */
export const previewReplica = async (host: Host, vm: NamedVm): Promise<StartableReplica> =>
  mustBeStartable(host, vm, await readEntry(host, vm), true);

/**
 * Rejects unless the replica could start. If an admin `isOrdering` it, the host of the VM may live, and the replica
 * may be of an earlier generation.
 */
async function mustBeStartable(
  host: Host,
  vm: NamedVm,
  entry: CopyEntry | undefined,
  isOrdering: boolean,
): Promise<StartableReplica> {
  const [held, old] = await Promise.all([heldReplicas.read(host, vm.uuid), oldDisks.read(host, vm.uuid)]);
  const refused = (why: string): MinimeError =>
    new MinimeError({
      kind: 'conflict',
      message: `${vm.name} cannot start from a replica on this host: ${why.replace(' there', '')}.`,
      remedy: `Bring its host back, or start it from ${old === undefined ? '' : 'its old disks here or '}a backup. "vmcl replica states" lists all that it can start from.`,
    });
  if (held === undefined) throw refused('it has none');
  if (held.vmware !== undefined)
    throw refused('it is from ESXi, so only the host that looks after VMware starts it');
  if (entry?.current === undefined) throw refused('the record of copies does not know it');
  if (entry.rivals.length > 0) throw refused('two of its copies claim to be the VM');
  const { fate, warning } = canStart(held)
    ? await (isOrdering ? mustBeReleased(host, entry) : mustBeLost(host, held, held.from))
    : {};
  const {
    earlierLossS,
    lossS = isOrdering ? earlierLossS : undefined,
    obstacle,
  } = await judgeReplica(host, held, fate);
  if (lossS === undefined) throw refused(obstacle ?? '');
  const undone = earlierLossS !== undefined && `This undoes the last ${entry.current.cause} of ${vm.name}.`;
  return { entry, held, lossS, obstacle, warning: [warning, undone].filter(Boolean).join(' ') || undefined };
}

/** For a start without a run record. Whatever file has the path of its disk here is not the VM's. */
export const needsReplica = async (host: Host, { uuid, content }: Definition): Promise<boolean> =>
  (await isReplicated(host, uuid)) &&
  usesReplica({ uuid, spec: parseDomain(content.xml) }, await new PortabilityReader(host).view());
