import { createDecipheriv, pbkdf2Sync } from 'node:crypto';
import type { Logger } from 'pino';
import type { Finding } from '../../../src/contract/finding.ts';
import { lockFolder } from '../files/folderLock.ts';
import type { Ciphertexts } from './ciphertexts.ts';
import type { SecretStorage } from './secretStorage.ts';

/*
 * On Linux without a working keyring, Chromium encrypts with a key that is in its source code, and Minime up to 0.3.0
 * stored the result. Both shells can read such secrets, so the admin can also choose the passphrase file for them.
 */

/**
 * Moves exposed secrets into `storage`, and tells the admin. If it is only memory, or fails, or another console has the
 * data folder, they stay in their file and keep working. For Linux only: elsewhere, the same prefix stands for a real
 * key. Call it before the core takes the folder. Rejects with `storage` if the folder is unusable.
 */
export async function withExposedSecrets(
  storage: SecretStorage,
  file: Ciphertexts | null,
  logger: Logger,
): Promise<SecretStorage> {
  if (file === null) return storage;
  const exposed = (name: string): string | null => readExposed(file.byName.get(name) ?? '');
  const names = [...file.byName.keys()].filter((name) => exposed(name) !== null);
  if (names.length === 0) return storage;
  // The notice is lost if this start fails after the move.
  logger.warn({ path: file.path }, 'passwords were stored under a publicly known key');
  const lock = await lockFolder(file.dataFolder);
  const drop = async (name: string): Promise<void> => {
    if (exposed(name) === null) return;
    file.byName.delete(name);
    if (lock.holder === null) await file.save();
  };
  const both: SecretStorage = {
    kind: storage.kind,
    get: async (name) => exposed(name) ?? (await storage.get(name)),
    set: (name, secret) => storage.set(name, secret).then(() => drop(name)),
    delete: (name) => drop(name).then(() => storage.delete(name)),
  };
  try {
    if (lock.holder !== null) return { ...both, notices: [inUse(file.path)] };
    if (storage.kind !== 'memory') {
      for (const name of names) {
        const secret = exposed(name);
        // Of two different ones, either may be the current one.
        if (secret !== null && ((await storage.get(name)) ?? secret) === secret) await both.set(name, secret);
      }
      const left = names.filter((name) => exposed(name) !== null);
      if (left.length > 0) return { ...both, notices: [storedTwice(file.path, left.length)] };
      return { ...storage, notices: [moved(file.path, storage.kind)] };
    }
  } catch (error) {
    logger.warn({ err: error }, 'exposed secrets were not moved');
  } finally {
    await lock.release();
  }
  return { ...both, notices: [stillExposed(file.path)] };
}

/** Null if it was encrypted with another key. */
function readExposed(base64: string): string | null {
  const data = Buffer.from(base64, 'base64');
  if (data.toString('latin1', 0, 3) !== 'v10') return null;
  const key = pbkdf2Sync('peanuts', 'saltysalt', 1, 16, 'sha1');
  const decipher = createDecipheriv('aes-128-cbc', key, Buffer.alloc(16, ' '));
  try {
    const text = Buffer.concat([decipher.update(data.subarray(3)), decipher.final()]);
    return new TextDecoder('utf-8', { fatal: true }).decode(text);
  } catch {
    return null;
  }
}

const cause = (path: string): string =>
  `An earlier Minime found no working keyring, and encrypted them with a publicly known key in ${path}.`;

const stillExposed = (path: string): Finding => ({
  id: 'secrets-exposed',
  severity: 'warning',
  subject: path,
  title: 'Your remembered passwords still work, but they are not protected.',
  cause: cause(path),
  remedy:
    'Install or unlock a keyring, such as GNOME Keyring or KWallet, and start Minime again: it moves them there. Or close it, and from now on run "minime --passphrase" (from the npm package), which moves them into an encrypted file. To forget them, close Minime and delete their file.',
});

const inUse = (path: string): Finding => ({
  ...stillExposed(path),
  remedy:
    'They cannot be moved while another console has the data folder open. Close both, and start Minime again.',
});

const storedTwice = (path: string, count: number): Finding => ({
  ...stillExposed(path),
  remedy: `For ${count} of them, a different password is also stored in a safe place, so neither was replaced. Once you are sure that you know your passwords, close Minime and delete that file. It asks again for any that is wrong.`,
});

const moved = (path: string, kind: SecretStorage['kind']): Finding => ({
  id: 'secrets-moved',
  severity: 'warning',
  subject: path,
  title: `Your remembered passwords were not protected. Now ${kind === 'system-keyring' ? "the system's keyring" : 'your passphrase'} protects them.`,
  cause: cause(path),
  remedy: 'Change them if anyone else could read that file, or a backup of it.',
});
