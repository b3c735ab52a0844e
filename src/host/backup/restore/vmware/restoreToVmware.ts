import { randomUUID } from 'node:crypto';
import type { BackupWorkResult, WorkProgress } from '../../../../contract/backups/backupWork.ts';
import { leftOutText } from '../../../../contract/backups/leftOut.ts';
import type { RestoreTarget } from '../../../../contract/backups/restoreTarget.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { Datastore, VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import type { DiskIdentity } from '../../../../vmware/diskIdentity.ts';
import { targetsOf } from '../../../../vmware/domain.ts';
import { machineOf } from '../../../../vmware/machine.ts';
import { parseVmx } from '../../../../vmware/vmx.ts';
import { heldAutostartOf, holdAutostart } from '../../../cluster/vmware-access/autostart.ts';
import { usableDatastores } from '../../../cluster/vmware-access/datastores.ts';
import { mustStillBeKeeper, whileKeeper } from '../../../cluster/vmware-access/keeperRole.ts';
import { lockOf, ownFolder } from '../../../cluster/vmware-access/ownThings.ts';
import { mustHaveProved, type Reached, withHost } from '../../../cluster/vmware-access/reach.ts';
import { mustHaveRoom } from '../../../cluster/vmware-access/room.ts';
import { mustKeepVmware } from '../../../cluster/vmware-access/settings.ts';
import { registerOnVmware } from '../../../copies/gate.ts';
import { type HeldOrder, withOrder } from '../../../copies/order.ts';
import { mustBeReplaceable } from '../../../copies/replaceable.ts';
import type { Host } from '../../../host.ts';
import { type NamedVm, vmwareCopyId } from '../../../store/register/entry.ts';
import { plainTarget } from '../../images/writers/imageWriter.ts';
import { vmwareFiles } from '../../sources/vmware/vmFiles.ts';
import { type Source } from '../../targets/repository/images/readChecked.ts';
import type { ManifestDisk } from '../../targets/repository/points/manifest.ts';
import { filesOfVm } from '../../targets/repository/points/siteFiles.ts';
import { keepForRestore } from '../../targets/repository/prune.ts';
import { summaryOf } from '../../targets/repository/survey.ts';
import { dataBytes, restoreConflict } from '../diskFiles.ts';
import { readForRestore } from '../gaps.ts';
import { fileStemOf, freeFolder } from './folderName.ts';
import { identityNotes, restoredIdentity, writeIdentity } from './restoredIdentity.ts';
import { restoredVmx } from './restoredVmx.ts';

type Target = Extract<RestoreTarget, { kind: 'vmware' }>;

interface Options {
  /** Only says what it would do. */
  preview?: boolean | undefined;
  /** See `seenGeneration`. */
  generation?: string | undefined;
  onProgress: (progress: WorkProgress) => void;
}

/**
 * Restores a point of a VMware VM into a new folder, reads it back, registers it, and leaves it off. The folder gets its
 * name only when it is complete, and nothing that exists is changed.
 */
export async function restoreToVmware(
  host: Host,
  source: Source,
  to: Target,
  { preview = false, generation, onProgress }: Options,
): Promise<BackupWorkResult<'restore'>> {
  const { point } = source;
  const { manifest } = point;
  const files = new Map((await filesOfVm(point)).map(({ path, bytes }) => [path, bytes]));
  const [vmx, nvram] = [files.get(vmwareFiles.vmx), files.get(vmwareFiles.nvram)];
  if (vmx === undefined) throw notOfVmware(manifest.vm.name);
  await mustKeepVmware(host);
  const machine = machineOf(parseVmx(vmx));
  const copy = to.name === undefined ? undefined : { name: to.name, uuid: randomUUID() };
  const vm = copy ?? manifest.vm;
  const since = host.clock.elapsed();
  const replacing = { to: 'vmware', isOfVmware: true, point: summaryOf(point), since } as const;
  const others = copy === undefined ? await mustBeReplaceable(host, vm, replacing) : undefined;
  const identityOf = (disk: ManifestDisk): DiskIdentity => restoredIdentity(files, disk, copy !== undefined);
  const notes = [
    ...identityNotes(parseVmx(vmx), manifest.disks.map(identityOf)),
    ...(manifest.leftOut ?? []).map(leftOutText),
    ...(others?.notes ?? [
      'It has a new UUID and new MAC addresses. Its network cards are disconnected, since the guest has the addresses of the original.',
    ]),
  ];
  return await withHost(host, to.host, async (reached) => {
    const { vmware, known } = reached;
    mustHaveProved(known, 'restore');
    const state = await vmware.state();
    if (copy !== undefined && state.vms.some(({ name }) => name === copy.name))
      throw restoreConflict(`${known.name} has a VM ${copy.name} already.`);
    const datastore = datastoreNamed(state, to);
    let needed = 0;
    for (const disk of manifest.disks) needed += await dataBytes(source, disk);
    mustHaveRoom(datastore, needed, `${vm.name} is not restored`);
    const base = fileStemOf(vm.name);
    const folder = await freeFolder(reached, datastore, base, others?.copies ?? []);
    const fileOf = ({ target }: ManifestDisk): string => `${base}-${target}.vmdk`;
    for (const network of new Set(machine.cards.map((card) => card.network)))
      if (!state.networks.includes(network))
        notes.push(`${known.name} has no port group ${network}: choose another before you start it.`);
    const result = {
      vm,
      disks: manifest.disks.map((disk) => `${folder}/${fileOf(disk)}`),
      replaced: [],
      started: false,
      notes,
    };
    if (preview) return result;
    await keepForRestore(point, host.clock.now());
    const slots = [...targetsOf(machine)].map(([slot, target]) => {
      const disk = manifest.disks.find((each) => each.target === target);
      return [slot, disk && fileOf(disk)] as const;
    });
    const fill = async (partial: string, signal: AbortSignal): Promise<void> => {
      const progress = progressOf(2 * needed, onProgress);
      for (const disk of manifest.disks)
        await writeDisk(
          reached,
          { ...source, signal },
          disk,
          { file: `${partial}/${fileOf(disk)}`, identity: identityOf(disk) },
          progress,
        );
      if (nvram !== undefined) await vmware.writeFile(`${partial}/${base}.nvram`, nvram);
      await vmware.writeFile(
        `${partial}/${base}.vmx`,
        Buffer.from(restoredVmx(vmx, { base, disks: new Map(slots), copy })),
      );
    };
    const made = { ...vm, vmx: `${folder}/${base}.vmx` };
    const publish = async (partial: string): Promise<void> => {
      // Again after hours of copying: the lost host may be back.
      if (copy === undefined) await mustBeReplaceable(host, vm, replacing);
      await mustStillBeKeeper(host);
      await vmware.renameFolder(partial, folder);
      await register(reached, made);
    };
    const create = async (order?: HeldOrder): Promise<void> => {
      await inNewFolder(reached, datastore, async (partial) => {
        await whileKeeper(host, source.signal, (signal) => fill(partial, signal));
        const make = (): Promise<void> => publish(partial);
        await (order?.switchTo({
          to: { id: vmwareCopyId(made.vmx), host: known.name },
          point: manifest.name,
          make,
        }) ?? make());
      });
      // Within the order, so that an interruption is reported: the VM is off, and no failover wants it any more.
      const held =
        (await heldAutostartOf(host, vm.uuid)) ?? (others?.hadAutostart === true ? made : undefined);
      if (held !== undefined) await holdAutostart(host, { ...held, vmx: made.vmx });
      await vmware.saveSettings().catch((error: unknown) => notes.push(toErrorInfo(error).message));
    };
    await (copy === undefined ? withOrder(host, { ...vm, generation }, 'restore', create) : create());
    return result;
  });
}

async function inNewFolder(
  reached: Reached,
  datastore: Datastore,
  fill: (partial: string) => Promise<void>,
): Promise<void> {
  const { host, vmware } = reached;
  const id = `restore-${randomUUID()}`;
  const partial = ownFolder(reached, datastore, id);
  await host.exclusively(lockOf(id), async () => {
    try {
      await vmware.makeFolder(partial);
      await fill(partial);
    } catch (error) {
      // Otherwise the keeper does it.
      await vmware.removeOwnFolder(partial).catch(() => undefined);
      throw error;
    }
  });
}

/** Writes the blocks that are not zeros, and compares what the host then has with their hashes. */
async function writeDisk(
  { vmware }: Reached,
  source: Source,
  disk: ManifestDisk,
  { file, identity }: { file: string; identity: DiskIdentity },
  onBytes: (bytes: number) => void,
): Promise<void> {
  const writer = await vmware.createDisk(file, disk.size);
  try {
    await readForRestore(
      source,
      disk,
      plainTarget((offset, data) => writer.write(offset, data)),
      { onRead: onBytes },
    );
  } catch (error) {
    await writer.close().catch(() => undefined);
    throw error;
  }
  await writer.close();
  await writeIdentity(vmware, file, identity);
  const reader = await vmware.openFlatDisk(file);
  try {
    if (reader.size !== disk.size) throw differs(file);
    const compare = async (offset: number, data: Buffer): Promise<void> => {
      if (!(await reader.read(offset, data.length)).equals(data)) throw differs(file);
    };
    await readForRestore(source, disk, plainTarget(compare), { onRead: onBytes });
  } finally {
    await reader.close();
  }
}

async function register(reached: Reached, made: NamedVm & { vmx: string }): Promise<void> {
  const { vmware, known } = reached;
  const id = await registerOnVmware(reached, made);
  await vmware.saveSettings();
  if ((await vmware.state()).vms.some((vm) => vm.id === id && vm.valid)) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `The files are restored, but ${known.name} calls the VM invalid.`,
    cause: 'Its hardware version may be newer than this host knows.',
    remedy: `Look at ${made.vmx}, or restore it to another host.`,
  });
}

function progressOf(total: number, onProgress: Options['onProgress']): (bytes: number) => void {
  let read = 0;
  return (bytes) => {
    read += bytes;
    onProgress({ share: Math.min(1, read / total), read });
  };
}

function datastoreNamed(state: VmwareState, { host, datastore }: Target): Datastore {
  const usable = usableDatastores(state);
  const found = usable.find(({ id, name }) => id === datastore || name === datastore);
  if (found !== undefined) return found;
  throw new MinimeError({
    kind: 'not-found',
    message: `${host} has no datastore ${datastore} that Minime can write to.`,
    remedy: `Choose one of these: ${usable.map(({ name }) => name).join(', ')}.`,
  });
}

const differs = (file: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `${file} does not read back as it was written. Nothing is restored.`,
    remedy: 'Check that datastore, or choose another.',
  });

const notOfVmware = (name: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    message: `This restore point of ${name} was made on KVM, so it has no .vmx.`,
    remedy: 'Restore only its disks, as VMDK, and create a VM with them.',
  });
