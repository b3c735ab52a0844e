import type { HostLoss } from '../../contract/host-api/survey.ts';

/** `unseen`: has not been a member since the cluster started, so what it holds is unknown. */
export type Standing = (HostLoss & { unseen?: true }) | undefined;

/** What the side with quorum knows about every host. */
export class HostStates {
  readonly #standings = new Map<string, HostLoss & { unseen?: true }>();

  of(host: string): Standing {
    return this.#standings.get(host);
  }

  joined(host: string): void {
    this.#standings.set(host, { state: 'member' });
  }

  left(host: string, at: number): void {
    this.#standings.set(host, { state: 'left', detectedAt: at });
  }

  lost(host: string, at: number, unseen: boolean): void {
    this.#standings.set(host, { state: 'unfenced', detectedAt: at, ...(unseen ? { unseen: true } : {}) });
  }

  fenced(host: string, at: number, how: string): void {
    const { detectedAt } = this.#standings.get(host) ?? {};
    this.#standings.set(host, {
      state: 'fenced',
      detectedAt: detectedAt ?? at,
      fencedAt: at,
      how,
    });
  }

  unfenced(): string[] {
    return [...this.#standings].filter(([, { state }]) => state === 'unfenced').map(([host]) => host);
  }

  forget(host: string): void {
    this.#standings.delete(host);
  }

  /** After the whole cluster was down, no host knows anything about the others. */
  forgetAll(): void {
    this.#standings.clear();
  }
}
