import type { Finding } from '../../../../../contract/finding.ts';
import { PatchedDisk, type Patches } from '../../patches.ts';
import { Fat, type FatEntry } from './fat.ts';
import { type BootDisk, partitionsOf, sector } from './partitions.ts';

const fallback = 'BOOTX64.EFI';
/** The best first: only shim is signed for Secure Boot. */
const loaders = ['SHIMX64.EFI', 'SHIM.EFI', 'GRUBX64.EFI', 'BOOTMGFW.EFI', 'ELILO.EFI', 'GRUB.EFI'];
/** What shim looks for beside itself. `FBX64.EFI` makes a boot entry for the original, which gets the guest's updates. */
const besideShim = ['GRUBX64.EFI', 'GRUB.EFI', 'MMX64.EFI', 'FBX64.EFI'];
const mostFolders = 32;

const named = (entries: readonly FatEntry[], name: string): FatEntry | undefined =>
  entries.find((entry) => entry.name === name);

/** Resolves with the path of what it has copied. Undefined if nothing was needed. */
async function copyLoader(fat: Fat): Promise<string | undefined> {
  const efi = named(await fat.list(fat.root), 'EFI');
  const folders = await fat.list(efi);
  const boot = named(folders, 'BOOT');
  const present = await fat.list(boot);
  if (named(present, fallback) !== undefined) return undefined;
  const found: { path: string; loader: FatEntry; files: FatEntry[] }[] = [];
  for (const folder of folders.slice(0, mostFolders)) {
    const own = await fat.list(folder);
    // Windows has its loader in \EFI\Microsoft\Boot.
    const files = [...own, ...(await fat.list(named(own, 'BOOT')))].filter(
      (file) => !file.isFolder && file.size > 0,
    );
    const loader = loaders.map((name) => named(files, name)).find(Boolean);
    if (loader !== undefined) found.push({ path: `${loader.name} of \\EFI\\${folder.name}`, loader, files });
  }
  const [best] = found.sort((a, b) => loaders.indexOf(a.loader.name) - loaders.indexOf(b.loader.name));
  if (efi === undefined || best === undefined || boot?.isFolder === false)
    throw new RangeError('it has no boot loader that Minime knows');
  const to = boot ?? (await fat.makeFolder(efi, 'BOOT'));
  await fat.copy(best.loader, to, fallback);
  const hasEntries = best.files.some(({ name }) => /^BOOT(?:X64)?\.CSV$/.test(name));
  for (const name of best.loader.name.startsWith('SHIM') ? besideShim : []) {
    const file = name === 'FBX64.EFI' && !hasEntries ? undefined : named(best.files, name);
    if (file !== undefined && named(present, name) === undefined) await fat.copy(file, to, name);
  }
  return best.path;
}

/**
 * VMware's boot entries stay behind in its `.nvram`, and firmware without entries starts only `\EFI\BOOT\BOOTX64.EFI`. If a
 * disk lacks that, `patches` add a copy of the guest's own loader. Undefined if it has that file, or no EFI system
 * partition. Writes nothing.
 */
export async function fallbackLoader(
  from: BootDisk,
  name: string,
): Promise<{ patches: Patches | undefined; finding: Finding } | undefined> {
  const disk = new PatchedDisk(from);
  const cause = 'Its boot entries stay behind in its old firmware.';
  try {
    const partition =
      from.size < 2 * sector ? undefined : (await partitionsOf(disk)).find(({ isSystem }) => isSystem);
    const copied =
      partition && (await copyLoader(new Fat(disk, partition, await disk.read(partition.start, sector))));
    if (copied === undefined) return undefined;
    const title = `On KVM, ${name} has a copy of ${copied} as \\EFI\\BOOT\\${fallback}.`;
    return {
      patches: disk.patches,
      finding: { id: 'vmware-boot-loader-copied', severity: 'info', subject: name, title, cause },
    };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    const finding: Finding = {
      id: 'vmware-boot-loader-missing',
      severity: 'warning',
      subject: name,
      title: `${name} may not find its boot loader on KVM.`,
      cause: `${cause} \\EFI\\BOOT\\${fallback} cannot be added to its EFI system partition: ${error.message}.`,
      remedy:
        'Choose the loader in the menu of its firmware (Esc while it starts), and install it again in the guest.',
    };
    return { patches: undefined, finding };
  }
}
