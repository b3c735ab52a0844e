import { MinimeError } from '../../../contract/errors.ts';
import { hostPaths } from '../../../contract/hostPaths.ts';
import { isSameJson } from '../../../contract/stored/unknownFields.ts';
import type {
  CopyDecision,
  CopyEntry,
  CopyPreview,
  NamedCopy,
  Sighting,
} from '../../../contract/vm/copies.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { takeAutostart } from '../../cluster/vmware-access/autostart.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import { knownHost, vmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { type Located, locateCopies } from '../../copies/locate.ts';
import { replicaNotes } from '../../copies/notes.ts';
import { withOrder } from '../../copies/order.ts';
import { beingPoweredOn, mustNotBePoweringOn } from '../../copies/poweringOn.ts';
import { leftWithHostNotes, mustAllBeOff, silentVmwareNotes } from '../../copies/replaceable.ts';
import { saveDefinition, savedFolder } from '../../copies/saveDefinition.ts';
import { utcTime } from '../../copies/words.ts';
import { dropDefinition } from '../../failover/stale-definitions/dropDefinition.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { sync } from '../../protection/sync/sync.ts';
import { localDisksOf, nothingIsShared } from '../../replicas/localDisks.ts';
import { replicaSources } from '../../replicas/records.ts';
import { headsOf, kvmCopyId, outdatedSince, standingOf, vmxOfCopy } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { giveCommand } from '../../vmware/failover/commands.ts';
import { isStartedByFailover } from '../../vmware/keeperState.ts';

/** An admin's decision about a copy that is not the VM. For one on KVM, its own host carries it out. */

/** Rejects as the decision would. */
export async function previewCopyDecision(host: Host, { copy, what }: CopyDecision): Promise<CopyPreview> {
  const { entry, found, own } = await situationOf(host, copy);
  const generation = entry.current?.id;
  if (what === 'discard') {
    mustBeDiscardable(entry, copy, own);
    const isLast = !found.copies.some(({ id }) => standingOf(entry, id) === 'current');
    const notes = [
      `${copy.host} forgets this copy. ${await filesText(host, copy)}`,
      ...((await replicatedFromSameDisks(host, copy)) === copy.id &&
      entry.former.some(({ id, replicated }) => id === copy.id && replicated)
        ? ['They are renamed to "….before-failover-TIME", and deleted after a week.']
        : []),
      ...(isLast
        ? [`No host that answers has the copy that is the VM. This may be the last one of ${copy.name}.`]
        : []),
    ];
    return { generation, notes };
  }
  const lost = headsOf(entry).filter((head) => head.copy.id !== copy.id);
  const twin = await replicatedFromSameDisks(host, copy);
  const notes = [
    ...lost.map((head) => {
      if (head.copy.id === twin)
        return `Only the definition of ${copy.name} was replaced. It loses nothing, unless its disk files were replaced too.`;
      const where = found.copies.find(({ id }) => id === head.copy.id)?.host ?? head.copy.host;
      const since =
        standingOf(entry, copy.id) === 'outdated' ? (outdatedSince(entry, copy.id) ?? head.at) : head.at;
      return `${copy.name} loses all that it has written elsewhere since ${utcTime(since)}. The copy on ${where} becomes outdated, and its disks are kept.`;
    }),
    ...(await replicaNotes(host, copy, entry, false)).map((note) =>
      twin === entry.current?.copy.id ? `If they were: ${note}` : note,
    ),
    ...(await leftWithHostNotes(host, copy, entry, found)),
    ...(await mustBeAlone(host, copy, found)),
    'Backups continue with this copy, and their retention deletes the restore points of the other in time.',
    ...(own.power === 'on' ? [] : ['It stays off until you start it.']),
  ];
  await mustNotBeStarting(host, copy);
  return { generation, notes };
}

export async function decideCopy(
  host: Host,
  { copy, what, generation, by }: CopyDecision & { by?: string | undefined },
): Promise<void> {
  const { name, uuid } = copy;
  const check = (): Promise<Situation> => situationOf(host, copy);
  const { found } = await check();
  await withOrder(host, { uuid, name, generation }, 'choice', async (order) => {
    if (what === 'choose') {
      // All definitions without a mark have one ID, so others would become the VM with this one.
      const needsMark = copy.id === kvmCopyId(undefined);
      const make = async (): Promise<void> => {
        await mustNotBeStarting(host, copy);
        const { found: latest, own } = await check();
        await mustBeAlone(host, copy, latest);
        if (own.power === 'off') await leaveOffOnVmware(host, copy);
        if (needsMark) await host.hypervisor.setCopyMark(uuid, order.mark);
      };
      return await order.switchTo({
        to: { id: needsMark ? kvmCopyId(order.mark) : copy.id, host: copy.host },
        make,
      });
    }
    const { entry, own } = await check();
    mustBeDiscardable(entry, copy, own);
    await discard(host, copy);
  });
  if (what === 'choose') await takeAutostartOfOthers(host, copy, found);
  if (what === 'choose' && vmxOfCopy(copy.id) === undefined)
    await sync(host).catch((error: unknown) => host.log.warn({ error }, 'cannot sync; retrying later'));
  const text = `${name}: its copy on ${copy.host} was ${what === 'choose' ? 'made the VM' : 'removed'}.`;
  await noteEvent(host, { kind: 'vm-decided', severity: 'info', text, by });
}

/**
 * The keeper may have seen the copy run at its last look. Once that copy is the VM, the keeper would take its
 * end for a crash, and start it against what the preview has said.
 */
async function leaveOffOnVmware(host: Host, copy: NamedCopy): Promise<void> {
  if (vmxOfCopy(copy.id) === undefined) return;
  if (knownHost(await vmwareSettings.read(host.engine), copy.host).protected)
    await giveCommand(host, { kind: 'leave-off', uuids: [copy.uuid] });
}

/** The keeper does this at its next look, but the ESXi host may be shut down before. Never rejects. */
async function takeAutostartOfOthers(host: Host, chosen: NamedCopy, { copies }: Located): Promise<void> {
  for (const { id, host: on, autostart, silent } of copies) {
    const vmx = vmxOfCopy(id);
    if (vmx === undefined || id === chosen.id || autostart !== true || silent === true) continue;
    await withHost(host, on, async (reached) => {
      for (const vm of (await reached.vmware.state()).vms)
        if (vm.vmx === vmx) await takeAutostart(reached, vm);
    }).catch((error: unknown) =>
      host.log.warn({ error, on }, 'cannot switch autostart off; the keeper retries'),
    );
  }
}

interface Situation {
  entry: CopyEntry;
  found: Located;
  own: Sighting;
}

async function situationOf(host: Host, copy: NamedCopy): Promise<Situation> {
  const entry = await readEntry(host, copy);
  if (entry?.current === undefined || standingOf(entry, copy.id) === 'current')
    throw refusal(`The copy of ${copy.name} on ${copy.host} is the VM.`, 'There is nothing to decide.');
  if (vmxOfCopy(copy.id) === undefined && copy.host !== (await nodeNameOf(host)))
    throw refusal(`Only ${copy.host} can decide about its copy of ${copy.name}.`, 'Run this command there.');
  const everyVmwareHost = [copy, ...headsOf(entry).map((head) => head.copy)].some(
    ({ id }) => vmxOfCopy(id) !== undefined,
  );
  const found = await locateCopies(host, copy.uuid, { everyVmwareHost });
  const own = found.copies.find(
    (each) => each.id === copy.id && each.host === copy.host && each.silent !== true,
  );
  if (own !== undefined) return { entry, found, own };
  throw new MinimeError({
    kind: 'not-found',
    message: `${copy.host} does not report this copy of ${copy.name}.`,
    remedy: 'It was removed since you looked, or that host does not answer.',
  });
}

async function mustNotBeStarting(host: Host, copy: NamedCopy): Promise<void> {
  if (await isStartedByFailover(host, copy.uuid)) throw beingPoweredOn(copy.name);
  await mustNotBePoweringOn(host, copy);
}

/** Resolves with notes about hosts that cannot tell. */
async function mustBeAlone(host: Host, copy: NamedCopy, found: Located): Promise<string[]> {
  if (found.copies.some((each) => each.id === copy.id && each.host === copy.host && each.power === 'unknown'))
    throw refusal(`${copy.host} cannot read the files of this copy of ${copy.name}.`, 'Check its datastore.');
  // On KVM, the same ID on another host may be any copy that has no mark.
  const isOther = (each: Sighting): boolean =>
    each.id !== copy.id || (vmxOfCopy(copy.id) === undefined && each.host !== copy.host);
  const others = { ...found, copies: found.copies.filter(isOther) };
  mustAllBeOff(
    copy,
    '',
    others,
    `its copy on ${copy.host} cannot become the VM`,
    'Shut that one down first.',
  );
  return await silentVmwareNotes(host, copy, others);
}

function mustBeDiscardable(entry: CopyEntry, { id, name, host }: NamedCopy, { power }: Sighting): void {
  if (standingOf(entry, id) !== 'outdated')
    throw refusal(`The copy of ${name} on ${host} may be the VM.`, 'Make another copy the VM first.');
  if (power === 'on') throw refusal(`The outdated copy of ${name} runs on ${host}.`, 'Shut it down first.');
}

async function filesText(host: Host, { id, uuid }: NamedCopy): Promise<string> {
  const vmx = vmxOfCopy(id);
  if (vmx !== undefined) return `Its files stay, in the folder of ${vmx}.`;
  const { disks = [] } = (await host.hypervisor.vms()).find((vm) => vm.uuid === uuid)?.spec ?? {};
  const paths = disks.flatMap(({ device, source }) =>
    device === 'disk' && source !== undefined && 'path' in source ? source.path : [],
  );
  return `Its definition, with any UEFI variables and TPM state, is saved in ${hostPaths.state}/${savedFolder}. Its disks stay${paths.length === 0 ? '' : `: ${paths.join(', ')}`}. Delete none that the VM still uses.`;
}

async function discard(host: Host, copy: NamedCopy): Promise<void> {
  const vmx = vmxOfCopy(copy.id);
  if (vmx === undefined) {
    // A failover may just have brought the VM here.
    const drop = async (): Promise<void> => {
      const vm = (await host.hypervisor.vms()).find(({ uuid }) => uuid === copy.uuid);
      if (vm === undefined || kvmCopyId(vm.spec.copyMark) !== copy.id) return;
      await saveDefinition(host, vm);
      await dropDefinition(host, copy.uuid);
    };
    return await host.exclusively(`start-${copy.uuid}`, () => host.exclusively('sync', drop));
  }
  await withHost(host, copy.host, async ({ vmware }) => {
    for (const vm of (await vmware.state()).vms) if (vm.vmx === vmx) await vmware.unregister(vm.id);
  });
}

const refusal = (message: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'conflict', message, remedy });

/** The ID of the copy that this host has replicated from the files which this copy names. */
async function replicatedFromSameDisks(host: Host, { id, uuid }: NamedCopy): Promise<string | undefined> {
  const source = vmxOfCopy(id) === undefined ? await replicaSources.read(host, uuid) : undefined;
  if (source === undefined) return undefined;
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  return vm !== undefined && isSameJson(localDisksOf(vm.spec, nothingIsShared).disks, source.disks)
    ? source.copyId
    : undefined;
}
