import { z } from 'zod';

/**
 * Whether the storage below a repository is encrypted. That protects a stolen disk, not against root on a
 * host.
 */
export const storageEncryptionSchema = z.object({
  /**
   * `encrypted`: all that is written there passes through an encryption. `not-encrypted`: some of it reaches
   * a disk in clear.
   */
  state: z.enum(['encrypted', 'not-encrypted', 'unknown']),
  /** The reason, to follow a colon. */
  why: z.string().max(1000),
});
export type StorageEncryption = z.infer<typeof storageEncryptionSchema>;

const states: Readonly<Record<StorageEncryption['state'], string>> = {
  encrypted: 'Its storage is encrypted',
  'not-encrypted': 'Its storage is not encrypted',
  unknown: 'Whether its storage is encrypted is unknown',
};

export const encryptionText = ({ state, why }: StorageEncryption): string => `${states[state]}: ${why}.`;
