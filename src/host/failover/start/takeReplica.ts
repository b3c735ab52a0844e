import { MinimeError } from '../../../contract/errors.ts';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import { type Definition } from '../../cluster/quorum-disk/format.ts';
import { readLeaving } from '../../cluster/run-files/siteStop.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { usesReplica } from '../../protection/portability/findings.ts';
import { PortabilityReader } from '../../protection/portability/reader.ts';
import { goingFirst, replicaInUse, replicaLock } from '../../replicas/locks.ts';
import { judgeReplica } from '../../replicas/loss.ts';
import { canStart, type Held, heldReplicas, oldDisks } from '../../replicas/records.ts';
import { isReplicated } from '../../replicas/settings.ts';
import { type NamedVm } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { mustBeLost, mustBeReleased, type Released } from './handOver.ts';
import { notAccepted, switchToState } from './switchToState.ts';

/*
 * This file turns a replica on this host into the VM, so that the VM can start here. A failover or an admin
 * calls `takeReplica`. The admin has seen the loss before, from `previewReplica`.
 *
 * Both functions call `assessReplica`, which has three results:
 *
 * | result | example | who may start the replica |
 * |---|---|---|
 * | no `obstacle` | the replica is recent enough | a failover or an admin |
 * | an `obstacle` | it would lose more than the VM's limit | an admin who accepts the loss |
 * | a rejection | it is incomplete, or the VM's host keeps the VM | not this caller |
 */

/**
 * Makes this host's replica the VM, defines it here and enters it in the run record. Resolves with the
 * seconds of writes that this loses at most, or with undefined if the VM was here already and did not come
 * from a replica.
 *
 * A failover passes no `acceptedS`. An admin's command passes the loss that the admin has agreed to, which
 * may be more than a failover is allowed to lose.
 */
export function takeReplica(
  host: Host,
  { uuid, name }: NamedVm,
  acceptedS?: number,
): Promise<number | undefined> {
  const isCommanded = acceptedS !== undefined;
  return goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    // An interrupted attempt may have left the replica half placed, and marked as `taken`. This completes or
    // undoes it.
    if (isCommanded || (await heldReplicas.read(host, uuid))?.taken !== undefined)
      await host.backupWork.do('settle-replica', { vm: uuid });
    // Each read of the entry asks the cluster engine, which is slow just after a fencing. So the checks below
    // share this read.
    const found = await readEntry(host, { uuid, name });
    const current = found?.current;
    const hasAdminChosenReplica = isCommanded && (await heldReplicas.read(host, uuid)) !== undefined;
    // The VM is this host's already if the answer to an earlier start was lost, or if it was restored here.
    // Then there is nothing to take, unless an admin has chosen a replica that is still here.
    const isHereAlready = current?.copy.host === (await nodeNameOf(host));
    if (isHereAlready && !hasAdminChosenReplica) return current.lostS;
    const { entry, held, lossS, obstacle } = await assessReplica(host, { uuid, name }, found, {
      isCommanded,
    });
    // An obstacle needs an admin's consent to the loss. A failover has no `acceptedS`, and the -1 then
    // refuses even a loss of 0.
    const lacksConsent = obstacle !== undefined && lossS > (acceptedS ?? -1);
    if (lacksConsent) throw notAccepted('Its replica', lossS, entry);
    await switchToState(
      host,
      { ...entry, name },
      {
        cause: 'failover',
        definition: held.definition,
        lossS,
        // `assessReplica` has only checked the VM's host. With `mark`, a host that is alive now really gives
        // the VM up. A failover checks again that the host is lost.
        release: async (mark) => {
          if (isCommanded) return await mustBeReleased(host, entry, mark);
          await mustBeLost(host, held, held.from);
          return await mustStayOn(host);
        },
        place: (mark) => host.backupWork.do('place-replica', { vm: uuid, mark, isMove: false }),
      },
    );
    return lossS;
  });
}

/**
 * A shutdown may have begun since the start was asked for. This host would then take the VM without
 * starting it, and its old host could not start it either at the next power-on.
 */
async function mustStayOn(host: Host): Promise<void> {
  if ((await readLeaving(host)) !== undefined)
    throw new MinimeError({ kind: 'conflict', message: 'This host is shutting down.' });
}

interface StartableReplica {
  entry: CopyEntry;
  /** This host's record of the replica. */
  held: Held;
  /** How many seconds of writes a start from the replica loses at most. */
  lossS: number;
  /** Why the replica starts only at an admin's request. Undefined if a failover may start it. */
  obstacle: string | undefined;
  /** What the admin must know before the start, if anything. */
  warning: string | undefined;
}

/** Says what an admin's request to start the replica would do, and rejects if it would be refused. */
export const previewReplica = async (host: Host, vm: NamedVm): Promise<StartableReplica> =>
  assessReplica(host, vm, await readEntry(host, vm), { isCommanded: true });

/**
 * Says what a start from the replica would lose, and whether it needs an admin's consent. Rejects if the
 * start is impossible. `isCommanded` is true for an admin's request: then the host of the VM may be alive,
 * and the replica may be of an earlier generation.
 */
async function assessReplica(
  host: Host,
  vm: NamedVm,
  entry: CopyEntry | undefined,
  { isCommanded }: { isCommanded: boolean },
): Promise<StartableReplica> {
  const [held, old] = await Promise.all([heldReplicas.read(host, vm.uuid), oldDisks.read(host, vm.uuid)]);
  // `judgeReplica` speaks of "its replica there". This message is about this host, so "there" is dropped.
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

  // Both calls only check. Without a mark, `mustBeReleased` does not make the host give the VM up.
  const checkHostOfVm = (): Promise<Released> =>
    isCommanded ? mustBeReleased(host, entry) : mustBeLost(host, held, held.from);
  // The VM's host is checked only for a replica that is complete and trusted. Any other replica is refused
  // below, whatever has become of that host.
  const released: Released = canStart(held) ? await checkHostOfVm() : {};

  const judged = await judgeReplica(host, held, released.fate);
  const { earlierLossS } = judged;
  // A replica of an earlier generation has `earlierLossS` instead of `lossS`, and only an admin may start it.
  const lossS = judged.lossS ?? (isCommanded ? earlierLossS : undefined);
  // If there is no loss that could be accepted, consent does not help, and the start is impossible.
  if (lossS === undefined) throw refused(judged.obstacle ?? 'its loss is not known');
  const warnings = [released.warning];
  if (earlierLossS !== undefined) warnings.push(`This undoes the last ${entry.current.cause} of ${vm.name}.`);
  const warning = warnings.filter(Boolean).join(' ') || undefined;
  return { entry, held, lossS, obstacle: judged.obstacle, warning };
}

/**
 * True if the VM is replicated and has local disks. A file at the path of its disk here is then not the VM's,
 * so it must start from a replica. The VM's entry in the run record usually says so. This check covers a
 * start for which there is no such entry.
 */
export const needsReplica = async (host: Host, { uuid, content }: Definition): Promise<boolean> =>
  (await isReplicated(host, uuid)) &&
  usesReplica({ uuid, spec: parseDomain(content.xml) }, await new PortabilityReader(host).view());
