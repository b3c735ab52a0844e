import { execFileSync } from 'node:child_process';
import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export async function testFolder({
  isXfs,
}: {
  isXfs: boolean;
}): Promise<{ folder: string; remove: () => Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-backup-test-'));
  if (isXfs) {
    execFileSync('truncate', ['--size=320M', `${folder}.xfs`]);
    execFileSync('mkfs.xfs', ['-q', `${folder}.xfs`]);
    execFileSync('mount', ['-o', 'loop', `${folder}.xfs`, folder]);
  }
  const remove = async (): Promise<void> => {
    if (isXfs) execFileSync('umount', [folder]);
    await rm(folder, { recursive: true, force: true });
    await rm(`${folder}.xfs`, { force: true });
  };
  return { folder, remove };
}

export async function flipBit(path: string, position: number): Promise<void> {
  const file = await open(path, 'r+');
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, position);
  buffer[0] = (buffer[0] ?? 0) ^ 1;
  await file.write(buffer, 0, 1, position);
  await file.close();
}
