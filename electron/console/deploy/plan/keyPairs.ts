import {
  type DispatchFacts,
  type DispatchKey,
  dispatchKeyPaths,
  ecdsaKeyPaths,
} from '../facts/dispatchFacts.ts';

interface KeyPairs {
  type: 'ed25519' | 'ecdsa';
  paths: Record<DispatchKey, string>;
  /** Null until the host has made that key. */
  keys: DispatchFacts['keys'];
}

type Host = { dispatch: DispatchFacts };

/**
 * The keys that a host needs. One in FIPS mode refuses Ed25519, so all hosts of its cluster get ECDSA keys. No key
 * is replaced when it joins or leaves: the others must reach each other throughout, even if that change is cut off.
 */
export function keyPairsOf(hosts: readonly Host[], { dispatch }: Host): KeyPairs[] {
  const { keys, ecdsaKeys = { client: null, host: null }, isFips } = dispatch;
  const ed25519: KeyPairs = { type: 'ed25519', paths: dispatchKeyPaths, keys };
  const ecdsa: KeyPairs = { type: 'ecdsa', paths: ecdsaKeyPaths, keys: ecdsaKeys };
  if (isFips === true) return [ecdsa];
  const hasEcdsa = ecdsaKeys.client !== null || hosts.some((host) => host.dispatch.isFips === true);
  return hasEcdsa ? [ed25519, ecdsa] : [ed25519];
}
