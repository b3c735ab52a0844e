import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import ssh2 from 'ssh2';
import { writeAtomically } from '../../host/util/atomicFile.ts';

/**
 * The key pair of an embedded host, created at first use. `public`: in the format of authorized_keys and
 * known_hosts.
 */
export async function hostKeyOf(folder: string, host: string): Promise<{ private: string; public: string }> {
  const file = join(folder, host);
  try {
    const [privateKey, publicKey] = await Promise.all([
      readFile(file, 'utf8'),
      readFile(`${file}.pub`, 'utf8'),
    ]);
    return { private: privateKey, public: publicKey.trim() };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  const made = ssh2.utils.generateKeyPairSync('ecdsa', { bits: 256, comment: host });
  await writeAtomically(`${file}.pub`, `${made.public}\n`);
  // Written last: if it is missing, the pair is created again.
  await writeAtomically(file, made.private);
  return made;
}
