import type { SshTarget } from '../target.ts';
import { type KnownHost, knownHostName, matchesName, typeOfKey } from './parse.ts';

export type HostKeyVerdict =
  | { kind: 'known' }
  | { kind: 'unknown' }
  /** `other-type`: the host is known only by keys of types that it has not shown. */
  | { kind: 'changed' | 'other-type' | 'revoked'; entry: KnownHost };

/**
 * | entries for the name                      | verdict    |
 * |-------------------------------------------|------------|
 * | one equal, marked @revoked                | revoked    |
 * | one equal                                 | known      |
 * | one of the same type, not equal           | changed    |
 * | only of other types                       | other-type |
 * | none (also tried without a port: equal)   | known      |
 * | none                                      | unknown    |
 *
 * `other-type` must not count as unknown. The host is first asked for the key types by which it is known. An
 * attacker who intercepts the connection could otherwise offer another type and turn a refusal into a
 * harmless-looking question.
 */
export function judgeHostKey(
  entries: readonly KnownHost[],
  host: { name: string; port: number },
  key: Buffer,
): HostKeyVerdict {
  const named = entriesFor(entries, host);
  const equal = [...named, ...entriesFor(entries, { ...host, port: 22 })].filter((entry) =>
    entry.key.equals(key),
  );
  const revoked = entries.find(
    (entry) => entry.marker === 'revoked' && entry.key.equals(key) && named.includes(entry),
  );
  if (revoked !== undefined) return { kind: 'revoked', entry: revoked };
  if (equal.some((entry) => entry.marker === null)) return { kind: 'known' };

  const valid = named.filter((entry) => entry.marker === null);
  const sameType = valid.find((entry) => entry.keyType === typeOfKey(key));
  if (sameType !== undefined) return { kind: 'changed', entry: sameType };
  return valid[0] === undefined ? { kind: 'unknown' } : { kind: 'other-type', entry: valid[0] };
}

/**
 * The name and port of a target in known_hosts. ssh files a HostKeyAlias without the port. Earlier releases of
 * Minime added it, and their entries still count.
 */
export function knownAs(target: SshTarget, entries: readonly KnownHost[]): { name: string; port: number } {
  const host = { name: target.hostKeyAlias ?? target.hostname, port: target.port };
  const hasPort = target.hostKeyAlias === undefined || entriesFor(entries, host).length > 0;
  return hasPort ? host : { ...host, port: 22 };
}

function entriesFor(entries: readonly KnownHost[], host: { name: string; port: number }): KnownHost[] {
  const name = knownHostName(host.name, host.port);
  return entries.filter((entry) => matchesName(entry.names, name));
}

/**
 * The algorithms that ssh2 offers by default, strongest first. Without SHA-1 signatures, which OpenSSH has
 * dropped since 8.8.
 */
const HOST_KEY_ALGORITHMS = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
] as const;

export type HostKeyAlgorithm = (typeof HOST_KEY_ALGORITHMS)[number];

/** The algorithms to request from the host. Those for key types by which it is already known come first. */
export function hostKeyAlgorithms(
  entries: readonly KnownHost[],
  host: { name: string; port: number },
): HostKeyAlgorithm[] {
  const types = new Set(
    entriesFor(entries, host)
      .filter((entry) => entry.marker === null)
      .map((entry) => entry.keyType),
  );
  const isKnown = (algorithm: HostKeyAlgorithm) =>
    types.has(algorithm.startsWith('rsa-') ? 'ssh-rsa' : algorithm);
  return [...HOST_KEY_ALGORITHMS.filter(isKnown), ...HOST_KEY_ALGORITHMS.filter((each) => !isKnown(each))];
}
