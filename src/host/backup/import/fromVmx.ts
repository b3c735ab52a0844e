import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import { importedMachineOf } from '../../../vmware/imported.ts';
import { parseVmx } from '../../../vmware/vmx.ts';
import type { SourceFiles } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { type ForeignVm, withDrives } from './foreignVm.ts';
import { openRaw } from './formats.ts';
import { UsedFiles } from './usedFiles.ts';

/** A folder that cannot be read is not known to be empty. */
const mayHoldLock = (folder: string): Promise<boolean> =>
  readdir(folder).then(
    (names) => names.length > 0,
    (error: unknown) => !['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? ''),
  );

/**
 * Workstation fills a folder `X.vmdk.lck` while the VM runs; `X.vmx.lck` may only mean that its window shows it. ESXi has a
 * swap file then, and on NFS its `.lck-…`.
 */
async function signOfRunning({ place, names }: SourceFiles): Promise<string | undefined> {
  for (const name of names) {
    if (/^\.lck-|\.vswp$/i.test(name)) return name;
    if (/\.vmdk\.lck$/i.test(name) && (await mayHoldLock(join(place, name)))) return name;
  }
  return undefined;
}

export async function mustNotRun(files: SourceFiles, vm: string): Promise<void> {
  const sign = await signOfRunning(files);
  if (sign === undefined) return;
  throw new MinimeError({
    kind: 'conflict',
    message: `${vm} is running, or was when its files were copied.`,
    cause: `Its folder has ${sign}.`,
    remedy: 'Shut it down first. If it is off, and that was left by a crash, remove it.',
  });
}

/** A VM as ESXi and Workstation keep it. Rejects with `conflict` unless it is off. */
export async function fromVmx(files: SourceFiles, name: string): Promise<ForeignVm> {
  const used = new UsedFiles(files, false);
  const vmx = parseVmx(await (await used.open(name)).whole(limits.vmxFile));
  const machine = importedMachineOf(vmx);
  await mustNotRun(files, machine.name);
  if (vmx.get('checkpoint.vmState')) {
    throw new MinimeError({
      kind: 'conflict',
      message: `${machine.name} is suspended.`,
      cause: 'Its memory cannot come along, and its disks lack what is only there.',
      remedy: 'Resume it in VMware, and shut it down.',
    });
  }
  const vm = await withDrives(machine, async ({ slot, file }, isMedium) => {
    const before = used.opened.length;
    if (isMedium) used.mustEndIn(file, '.iso');
    const top = await used.open(file);
    const content = isMedium ? openRaw(top) : await used.vmdk(top);
    const { size, snapshots } = content;
    const names = used.opened.slice(before).map((one) => one.name);
    return {
      slot,
      size,
      snapshots,
      files: names,
      content,
      checkedBytes: 0,
      use: (_reading, work) => work(content),
    };
  });
  return { ...vm, findings: [...vm.findings, ...used.leftOut(machine.name)] };
}
