import type { Connection, ConnectionState } from '../../../src/contract/console-api/inventory.ts';
import type { MinimeError } from '../../../src/contract/errors.ts';

/** The state of the SSH connection. The session decides what `connected` means for vmcl (bare, online …). */
export interface HostState extends Omit<Connection, 'state' | 'vmclVersion' | 'program'> {
  state: Exclude<ConnectionState, 'bare' | 'version-mismatch' | 'online'> | 'connected';
}

const BACKOFF = { first: 1_000, factor: 2, longest: 15_000 };

/**
 * Milliseconds to wait before attempt number `attempt` (from 1). Half of it is random, so that consoles do
 * not all connect at the same time.
 */
export function backoff(attempt: number, random: () => number = Math.random): number {
  const full = Math.min(BACKOFF.longest, BACKOFF.first * BACKOFF.factor ** (attempt - 1));
  return Math.round(full / 2 + (random() * full) / 2);
}

/**
 * True if another attempt may succeed without action by the admin. `workedBefore`: this login has worked since
 * the admin connected. Then only refused logins, which could lock the account, and declined questions are
 * final. Other errors may pass: in another network, a laptop finds another machine at the same address, and a
 * host that is short of memory or shutting down ends the login shell.
 */
export function isTransient({ kind }: MinimeError, workedBefore: boolean): boolean {
  if (kind === 'unreachable' || kind === 'timeout') return true;
  return workedBefore && kind !== 'auth-failed' && kind !== 'host-key-unknown' && kind !== 'cancelled';
}
