import type { Boot } from '../world/boot.ts';

/**
 * Texts shared by the hosts of a cluster. A host without quorum works on its own copy. When it is back, that
 * copy is discarded, since the version of the others is newer.
 */
export class SharedDocuments {
  readonly #shared = new Map<string, string>();
  readonly #copies = new Map<Boot, Map<string, string>>();

  of(boot: Boot): Map<string, string> {
    return this.#copies.get(boot) ?? this.#shared;
  }

  /** The documents of the side with quorum, for saving. */
  all(): [string, string][] {
    return [...this.#shared];
  }

  /** Restores what `all` returned. Must be called before any host is up. */
  restore(documents: Iterable<[string, string]>): void {
    for (const [name, text] of documents) this.#shared.set(name, text);
  }

  forget(isGone: (name: string) => boolean): void {
    for (const name of this.#shared.keys()) if (isGone(name)) this.#shared.delete(name);
  }

  clear(): void {
    this.#shared.clear();
    this.#copies.clear();
  }

  isolate(boot: Boot): void {
    if (!this.#copies.has(boot)) this.#copies.set(boot, new Map(this.#shared));
  }

  bringBack(boot: Boot): void {
    this.#copies.delete(boot);
  }
}
