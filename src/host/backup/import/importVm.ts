import { randomUUID } from 'node:crypto';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { ImportedVm, VmImport } from '../../../contract/vmware/vmImport.ts';
import type { SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import type { Images } from '../images/images.ts';
import type { Progress } from '../progress.ts';
import { makeFiles } from '../restore/diskFiles.ts';
import { trialStart } from '../restore/kvm/trialStart.ts';
import { fallbackLoader } from '../restore/kvm/uefi/fallbackLoader.ts';
import { type BootDisk, bootsWith } from '../restore/kvm/uefi/partitions.ts';
import { handOverFor } from '../restore/kvm/useRestored.ts';
import { type Patches, writePatches } from '../restore/patches.ts';
import { copyDisk } from './copyDisk.ts';
import type { Seen } from './firmware.ts';
import type { FolderFiles } from './folderFiles.ts';
import type { ForeignVm } from './foreignVm.ts';
import { defineImported, mustBeNew } from './mustBeNew.ts';
import { withSource } from './openSource.ts';
import { identityOf, type Place, type Plan, planOf } from './plan.ts';

export interface ImportOptions {
  signal: AbortSignal;
  onProgress: (progress: Progress) => void;
  /** Only says what it would do. */
  preview?: boolean | undefined;
  /** For a VM that does not keep one of its own. Default: a random one. */
  newUuid?: string | undefined;
}

/** Giving up costs the copied disks, and the import before may wait for silent hosts. */
const turnS = 600;

/** An `.ovf` that was put beside the disks of other VMs could name one of them. */
async function mustTakeNoDisk({ host, images }: Place, from: FolderFiles): Promise<void> {
  for (const { name, spec } of await host.hypervisor.vms()) {
    const paths = spec.disks.flatMap(({ source, device, below = [] }) =>
      source?.kind === 'file' && device !== 'cdrom' ? [source.path, ...below] : [],
    );
    for (const path of paths) {
      const file = await from.openedAs(images.at(path));
      if (file === undefined) continue;
      throw new MinimeError({
        kind: 'conflict',
        message: `The VM asks for ${file}, which is a disk of ${name} on this host.`,
        remedy: 'Copy the files of the VM into a folder of their own.',
      });
    }
  }
}

const asBootDisk = ({ size, overlay }: SourceDisk): BootDisk => ({
  size,
  read: async (offset, length) => {
    const data = Buffer.alloc(length);
    await overlay(data, offset);
    return data;
  },
});

/** What the disks have shown so far. The first that can boot decides. */
interface Inspection {
  seen: Seen;
  findings: Finding[];
}

/** Resolves with the changes that the disk needs to boot. */
async function inspect(
  plan: Plan,
  content: SourceDisk | undefined,
  found: Inspection,
): Promise<Patches | undefined> {
  const disk = content && asBootDisk(content);
  found.seen ??= disk === undefined ? 'packed' : await bootsWith(disk);
  if (disk === undefined || plan.firmware(found.seen) !== 'efi') return undefined;
  const loader = await fallbackLoader(disk, plan.name);
  if (loader !== undefined) found.findings.push(loader.finding);
  return loader?.patches;
}

/** All files get their names together, or none does. */
async function copyDrives(
  images: Images,
  from: FolderFiles,
  plan: Plan,
  { signal, onProgress }: ImportOptions,
): Promise<Inspection> {
  const total = plan.files.reduce((sum, { disk }) => sum + disk.size + disk.checkedBytes, 0);
  const found: Inspection = { seen: undefined, findings: [] };
  let read = 0;
  const files = plan.files.map((file) => ({ ...file, path: images.at(file.path) }));
  await makeFiles(files, async ({ target, disk, isMedium }, path) => {
    const onRead = (bytes: number): void => {
      read += bytes;
      onProgress({ disk: target, share: Math.min(1, read / total), read });
    };
    await disk.use({ signal, onRead, scratchFolder: images.at(plan.folder) }, async (content) => {
      const to = { path, format: isMedium ? 'raw' : images.vmFormat };
      await copyDisk(content, { images, to }, { signal, onRead });
      if (!isMedium) await writePatches(images, to, await inspect(plan, content, found));
    });
    await from.mustBeUnchanged();
  });
  return found;
}

/**
 * Makes a VM of this host from the files of another hypervisor's VM, which stay as they are. It is left off. If this rejects, nothing
 * of it remains.
 */
export async function importVm(place: Place, wanted: VmImport, options: ImportOptions): Promise<ImportedVm> {
  const { host, images } = place;
  const { signal, preview = false, newUuid = randomUUID() } = options;
  const work = async (source: ForeignVm, from: FolderFiles): Promise<ImportedVm> => {
    const plan = await planOf(place, source, wanted, newUuid);
    await mustTakeNoDisk(place, from);
    if (preview) {
      const found: Inspection = { seen: undefined, findings: [] };
      for (const { disk, isMedium } of plan.files) if (!isMedium) await inspect(plan, disk.content, found);
      const { result } = plan.outcome(found.seen);
      return { ...result, findings: [...result.findings, ...found.findings] };
    }
    await images.forVms?.mustReach(plan.outcome(undefined).xml, images.at(plan.folder));
    const { seen, findings: changes } = await copyDrives(images, from, plan, options);
    let { result, xml } = plan.outcome(seen);
    const paths = plan.files.map(({ path }) => path);
    await handOverFor(place, { uuid: () => result.vm.uuid, xml, paths, before: [] }, () =>
      host.exclusively(
        'import',
        async () => {
          signal.throwIfAborted();
          // Again after hours of copying: a definition would replace one with the same UUID.
          if (result.vm.uuid !== source.machine.uuid) await mustBeNew(host, result.vm);
          else
            ({ result, xml } = plan.outcome(seen, await identityOf(host, source.machine, wanted, newUuid)));
          await defineImported(host, result.vm, xml);
        },
        turnS,
      ),
    );
    const { obstacles, notes } = await trialStart(host, result.vm.uuid, signal);
    const untried = notes.map((title): Finding => ({ id: 'vm-not-proved', severity: 'info', title }));
    return { ...result, findings: [...result.findings, ...changes, ...untried], obstacles };
  };
  return await withSource(images.at(wanted.path), signal, work, wanted);
}
