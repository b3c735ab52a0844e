import { MinimeError } from '../../contract/errors.ts';
import { lossInWords } from '../../contract/vm/replicas.ts';
import { kvmCopyId, type NamedVm } from '../copies/entry.ts';
import { readEntry } from '../copies/majority.ts';
import { withOrder } from '../copies/order.ts';
import { saveOutdatedHere } from '../copies/saveDefinition.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import { withCopyMark } from '../linux/libvirt/definitions/copyMark.ts';
import { parseDomain } from '../linux/libvirt/definitions/domainXml.ts';
import { usesReplica } from '../protection/portability/findings.ts';
import { PortabilityReader } from '../protection/portability/reader.ts';
import { type Definition } from '../quorum-disk/format.ts';
import { openDefinition } from '../replicas/definition.ts';
import { goingFirst, replicaInUse, replicaLock } from '../replicas/locks.ts';
import { judgeReplica } from '../replicas/loss.ts';
import { type Held, heldReplicas } from '../replicas/records.ts';
import { isReplicated } from '../replicas/settings.ts';
import { type Fate, fateSeenHere, fatesOf, runsNothing } from '../survey/fates.ts';
import { wantHere } from '../sync/run-record/wantHere.ts';

/**
 * Makes this host's replica the VM, defined and wanted here. Resolves with the seconds that this loses at most.
 * `acceptedS`: a loss beyond the limit that an admin has agreed to.
 */
export function takeReplica(host: Host, { uuid, name }: NamedVm, acceptedS = 0): Promise<number | undefined> {
  return goingFirst(host, replicaLock(uuid), replicaInUse(), async () => {
    const self = await nodeNameOf(host);
    if ((await heldReplicas.read(host, uuid))?.taken !== undefined)
      await host.backupWork.do('settle-replica', { vm: uuid });
    const entry = await readEntry(host, { uuid, name });
    // The answer to an earlier start was lost. Or it was restored here, which is no loss of a replica.
    if (entry?.current?.copy.host === self) return entry.current.lostS;
    const { held, lossS, obstacle } = await previewReplica(host, { uuid, name });
    if (obstacle !== undefined && lossS > acceptedS)
      throw new MinimeError({
        kind: 'conflict',
        message: `Its replica would lose up to ${lossInWords(lossS)}, which no admin has accepted.`,
        remedy: `Bring ${held.from} back, or accept that loss.`,
      });
    const definition = await openDefinition(host, uuid, held.definition);
    const { content } = definition;
    await withOrder(
      host,
      { uuid, name, generation: held.generation },
      'failover',
      async ({ mark, switchTo }) => {
        const make = async (): Promise<void> => {
          await host.backupWork.do('place-replica', { vm: uuid, mark, isMove: false });
          // From here on its old host cannot start it, so this stays true.
          await lostSource(host, held);
          await saveOutdatedHere(host, entry);
          await host.hypervisor.define(uuid, { ...content, xml: withCopyMark(content.xml, mark) });
        };
        await switchTo({ to: { id: kvmCopyId(mark), host: self }, toStart: true, lostS: lossS, make });
        await wantHere(host, definition);
      },
    );
    return lossS;
  });
}

/** Rejects unless the replica could start, on an admin's word if it has an `obstacle`. */
export async function previewReplica(
  host: Host,
  vm: NamedVm,
): Promise<{ held: Held; lossS: number; obstacle: string | undefined }> {
  const refused = (why: string): MinimeError =>
    new MinimeError({
      kind: 'conflict',
      message: `${vm.name} cannot start from a replica on this host: ${why.replace(' there', '')}.`,
      remedy: 'Bring its host back, or restore it from a backup.',
    });
  const [held, entry] = await Promise.all([heldReplicas.read(host, vm.uuid), readEntry(host, vm)]);
  if (held === undefined) throw refused('it has none');
  if (held.vmware !== undefined)
    throw refused('it is from ESXi, so only the host that looks after VMware starts it');
  if ((entry?.rivals.length ?? 0) > 0) throw refused('two of its copies claim to be the VM');
  const { lossS, obstacle } = await judgeReplica(
    host,
    held,
    held.isReady ? await lostSource(host, held) : undefined,
  );
  if (lossS === undefined) throw refused(obstacle ?? '');
  return { held, lossS, obstacle };
}

/** No image lock reaches another host's disks. Undefined if that host has left the cluster, so that the loss counts until now. */
async function lostSource(host: Host, { name, from }: Held): Promise<Fate | undefined> {
  if ((await clusterHosts(host))?.hosts.includes(from) === false) return undefined;
  const fate = await (await fatesOf(host)).of(from, { record: (await fateSeenHere(host, from)).record });
  if (runsNothing(fate)) return fate;
  throw new MinimeError({
    kind: 'conflict',
    message: `${from} has newer data of ${name}, and is not confirmed to be off.`,
    remedy: `Start it on ${from}. If its disks there are lost, switch that host off. If it is off and cannot be fenced, run "vmcl confirm-off ${from}".`,
  });
}

/** For a start without a run record. Whatever file has the path of its disk here is not the VM's. */
export const needsReplica = async (host: Host, { uuid, content }: Definition): Promise<boolean> =>
  (await isReplicated(host, uuid)) &&
  usesReplica({ uuid, spec: parseDomain(content.xml) }, await new PortabilityReader(host).view());
