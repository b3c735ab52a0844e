import { createHash } from 'node:crypto';
import type { Clock } from '../../../../ports/clock.ts';

/** Limited, because an admin may have removed something that does not change the host's mark. */
const countsForMs = 3600_000;

export interface TriedDomain {
  /** The domain as it is tried, without anything specific to the VM. */
  xml: string;
  /** The size of the UEFI variables must match the firmware. Their content does not affect a start. */
  nvramBytes: number | undefined;
  /** If undefined, the domain equals no other. */
  hostFingerprint: string | undefined;
}

/**
 * VMs made from the same template need exactly the same from a host. If one of them starts, all of them
 * would.
 */
export class EqualDomains {
  readonly #clock: Pick<Clock, 'elapsed'>;
  readonly #startedAt = new Map<string, number>();

  constructor(clock: Pick<Clock, 'elapsed'>) {
    this.#clock = clock;
  }

  hasStarted(domain: TriedDomain): boolean {
    const at = this.#startedAt.get(keyOf(domain));
    return (
      domain.hostFingerprint !== undefined && at !== undefined && this.#clock.elapsed() - at < countsForMs
    );
  }

  note(domain: TriedDomain): void {
    const now = this.#clock.elapsed();
    for (const [key, at] of this.#startedAt) if (now - at >= countsForMs) this.#startedAt.delete(key);
    if (domain.hostFingerprint !== undefined) this.#startedAt.set(keyOf(domain), now);
  }
}

const keyOf = ({ xml, nvramBytes, hostFingerprint }: TriedDomain): string =>
  createHash('sha256')
    .update(JSON.stringify([xml, nvramBytes, hostFingerprint]))
    .digest('hex');
