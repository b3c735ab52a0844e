import { randomUUID } from 'node:crypto';
import { type FileHandle, open, unlink } from 'node:fs/promises';

/** On a tmpfs where only root can write. */
const folder = '/run';

/** A file with this text that has no name, so nothing remains of it, whatever happens. */
export async function openUnnamed(text: string): Promise<FileHandle> {
  const path = `${folder}/minime-${randomUUID()}`;
  const file = await open(path, 'wx+', 0o600);
  try {
    await unlink(path);
    await file.writeFile(text);
    return file;
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** Passes `work` the descriptor of such a file. */
export async function withUnnamedFile<T>(text: string, work: (descriptor: number) => Promise<T>): Promise<T> {
  const file = await openUnnamed(text);
  try {
    return await work(file.fd);
  } finally {
    await file.close();
  }
}
