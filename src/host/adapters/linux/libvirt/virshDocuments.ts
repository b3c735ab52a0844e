import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Virsh } from './virsh.ts';

const timeoutMs = 60_000;

/** Runs a virsh command whose last arguments are files containing these XML documents. */
export async function withDocuments(
  virsh: Virsh,
  args: readonly string[],
  documents: readonly string[],
): Promise<void> {
  await withFiles(documents, (files) => virsh.run([...args, ...files], timeoutMs));
}

export async function withFiles<T>(
  documents: readonly string[],
  work: (files: string[]) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-backup-'));
  try {
    const files = documents.map((_document, index) => join(folder, `${index}.xml`));
    for (const [index, file] of files.entries()) await writeFile(file, documents[index] ?? '');
    return await work(files);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
