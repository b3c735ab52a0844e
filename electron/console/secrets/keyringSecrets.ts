import type { AsyncEntry, EntryOptions } from '@napi-rs/keyring';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { SecretStorage } from './secretStorage.ts';

const SERVICE = 'Minime';
// Without this, the library falls back to the Linux kernel's keyring, which is lost at reboot.
const OPTIONS: EntryOptions = { linux: { store: 'secret-service' } };
const PROBE = 'availability-check';
/** A locked keyring may ask the admin to unlock it. A missing one fails within milliseconds. */
const PROBE_MS = 15_000;

/** The system's keyring (Secret Service, Keychain, Credential Manager). Null if none is usable. */
export async function openKeyringSecrets(): Promise<SecretStorage | null> {
  let entry: (name: string) => AsyncEntry;
  try {
    // The native addon does not exist for every system, and npm may have been told to omit it.
    const keyring = await import('@napi-rs/keyring');
    entry = (name) => new keyring.AsyncEntry(SERVICE, name, OPTIONS);
    await entry(PROBE).getPassword(AbortSignal.timeout(PROBE_MS));
  } catch {
    return null; // The UI shows which kind of storage is used instead.
  }
  return {
    kind: 'system-keyring',
    get: (name) => guarded('read from', () => entry(name).getPassword()),
    set: (name, secret) => guarded('written to', () => entry(name).setPassword(secret)),
    delete: async (name) => {
      await guarded('removed from', () => entry(name).deletePassword());
    },
  };
}

async function guarded<T>(what: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw new MinimeError(
      {
        kind: 'storage',
        message: `A secret could not be ${what} the system's keyring.`,
        cause: error instanceof Error ? error.message : String(error),
        remedy: 'Unlock the keyring and try again.',
      },
      { cause: error },
    );
  }
}
