import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import { machineOf } from '../../../vmware/machine.ts';
import { parseVmx } from '../../../vmware/vmx.ts';
import { openVmdk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import type { SourceFiles } from '../../adapters/vmware/vmdk/sourceFile.ts';
import { eachOnce, type ForeignDisk, type ForeignVm } from './foreignVm.ts';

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

/** A VM as ESXi and Workstation keep it. Rejects with `conflict` unless it is off. */
export async function fromVmx(files: SourceFiles, name: string): Promise<ForeignVm> {
  const vmx = parseVmx(await (await files.open(name)).whole(limits.vmxFile));
  const machine = machineOf(vmx);
  const sign = await signOfRunning(files);
  if (sign !== undefined) {
    throw new MinimeError({
      kind: 'conflict',
      message: `${machine.name} is running, or was when its files were copied.`,
      cause: `Its folder has ${sign}.`,
      remedy: 'Shut it down first. If it is off, and that was left by a crash, remove it.',
    });
  }
  if (vmx.get('checkpoint.vmState')) {
    throw new MinimeError({
      kind: 'conflict',
      message: `${machine.name} is suspended.`,
      cause: 'Its memory cannot come along, and its disks lack what is only there.',
      remedy: 'Resume it in VMware, and shut it down.',
    });
  }
  const open = eachOnce(files);
  const disks: ForeignDisk[] = [];
  for (const { slot, file } of machine.disks) {
    const content = await openVmdk(await open(file), open);
    const { size, snapshots } = content;
    disks.push({ slot, size, snapshots, content, checkedBytes: 0, use: (_reading, work) => work(content) });
  }
  if (disks.every(({ snapshots }) => snapshots === 0)) return { machine, disks, findings: [] };
  const title = `${machine.name} comes along as it is now, without its snapshots.`;
  return {
    machine,
    disks,
    findings: [{ id: 'vmware-snapshots-merged', severity: 'info', subject: machine.name, title }],
  };
}
