import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

const start = 2 ** 20;
const run = (program: string, args: string[], input: Buffer | string = ''): Buffer =>
  execFileSync(program, args, { input, stdio: 'pipe' });

interface Layout {
  mib: number;
  bits: 12 | 16 | 32;
  label: 'gpt' | 'dos';
}

/** Makes a raw disk with an EFI system partition that has these files, by their paths below `\EFI`. */
export function makeUefiDisk(
  path: string,
  { mib, bits, label }: Layout,
  files: Record<string, Buffer>,
): void {
  run('truncate', ['-s', `${mib + 2}M`, path]);
  run('sfdisk', [path], `label: ${label}\nstart=2048, size=${mib}MiB, type=uefi\n`);
  run('mkfs.fat', ['-F', String(bits), '-s', '1', '--offset', '2048', path, String(mib * 1024)]);
  const image = ['-i', `${path}@@${start}`];
  const folders = new Set(Object.keys(files).map((name) => `::EFI/${name.split('/')[0]}`));
  run('mmd', [...image, '::EFI', ...folders]);
  for (const [name, bytes] of Object.entries(files)) run('mcopy', [...image, '-', `::EFI/${name}`], bytes);
}

/** A file below `\EFI`, as mtools reads it. Throws if fsck.fat finds a fault. */
export function readUefiFile(path: string, name: string): Buffer {
  writeFileSync(`${path}.esp`, readFileSync(path).subarray(start));
  run('fsck.fat', ['-n', `${path}.esp`]);
  return run('mtype', ['-i', `${path}.esp`, `::EFI/${name}`]);
}
