import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { fipsFlag } from '../../../../src/provision/fips.ts';
import { outputUnless } from './answers.ts';
import type { Probe } from './probe.ts';

/**
 * Key pairs that each host creates for itself: one to log in to other hosts, one as its host key. Private
 * keys never leave the host.
 */
export const dispatchKeyPaths = {
  client: `${hostPaths.dispatch}/id_ed25519`,
  host: `${hostPaths.dispatch}/host_key`,
} as const;
/** A second pair, for clusters with a host in FIPS mode. */
export const ecdsaKeyPaths = {
  client: `${hostPaths.dispatch}/id_ecdsa`,
  host: `${hostPaths.dispatch}/host_key_ecdsa`,
} as const;
export type DispatchKey = keyof typeof dispatchKeyPaths;

export interface DispatchFacts {
  /** Public keys as `ssh-ed25519 BASE64`. Null if there is no valid pair. */
  keys: Record<DispatchKey, string | null>;
  ecdsaKeys?: Record<DispatchKey, string | null>;
  isFips?: boolean;
  /**
   * True if root has a locked password, as is common where admins use sudo. sshd then admits root only
   * through PAM.
   */
  rootLocked: boolean;
}

export async function dispatchFacts(probe: Probe): Promise<DispatchFacts> {
  const [client, host, shadow, ecdsaClient, ecdsaHost, fips] = await Promise.all([
    publicKey(probe, dispatchKeyPaths.client),
    publicKey(probe, dispatchKeyPaths.host),
    outputUnless(probe, 2, ['getent', 'shadow', 'root']),
    publicKey(probe, ecdsaKeyPaths.client),
    publicKey(probe, ecdsaKeyPaths.host),
    probe.text(fipsFlag),
  ]);
  return {
    keys: { client, host },
    ecdsaKeys: { client: ecdsaClient, host: ecdsaHost },
    isFips: fips?.trim() === '1',
    rootLocked: /^root:!/.test(shadow ?? ''),
  };
}

/**
 * The public key, derived on the host from the private one. Null if there is none, if others can read the
 * private key (ssh-keygen refuses it then), or if the .pub file holds a different key.
 */
export async function publicKey(probe: Probe, path: string): Promise<string | null> {
  const [derived, beside] = await Promise.all([
    probe.exec('ssh-keygen', '-y', '-P', '', '-f', path),
    probe.text(`${path}.pub`),
  ]);
  const key = derived.code === 0 ? keyIn(derived.stdout) : null;
  return key !== null && key === keyIn(beside ?? '') ? key : null;
}

/** The result is written to files on other hosts, so it must contain nothing but a key. */
function keyIn(text: string): string | null {
  return (
    /^(ssh-ed25519 [A-Za-z0-9+/]{68}|ecdsa-sha2-nistp256 [A-Za-z0-9+/]{139}=)(?=\s|$)/.exec(text)?.[0] ?? null
  );
}
