import { join } from 'node:path';
import { writeAtomically } from '../../../../util/atomicFile.ts';
import { mkdir, readFile } from '../../../../util/files.ts';
import type { Sealed } from '../catalog/chains.ts';
import type { Vault } from '../catalog/vault.ts';

const folderOf = ({ notes }: Vault, { fingerprint }: Sealed): string => join(notes, fingerprint);

export const readOwnNote = (vault: Vault, seal: Sealed, note: string): Promise<Buffer> =>
  readFile(join(folderOf(vault, seal), note));

export async function writeOwnNote(vault: Vault, seal: Sealed, note: string, bytes: Buffer): Promise<void> {
  await mkdir(folderOf(vault, seal), { recursive: true, mode: 0o700 });
  await writeAtomically(join(folderOf(vault, seal), note), bytes);
}
