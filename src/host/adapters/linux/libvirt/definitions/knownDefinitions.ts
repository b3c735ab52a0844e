import type { Definition } from './definitions.ts';

/** Definitions of VMs that have not changed since they were read. Empty while nobody reports changes. */
export class KnownDefinitions {
  #known: Map<string, Definition> | undefined;
  /** How often this program has changed VMs, through any instance that shares this. */
  changes = 0;

  /** From now on the caller reports every change, with `forget` or `forgetNamed`, until `stop`. */
  begin(): void {
    this.#known = new Map();
  }

  stop(): void {
    this.#known = undefined;
  }

  /** By uuid. Put what you read into the map that you got before you began to read. */
  get present(): Map<string, Definition> {
    return this.#known ?? new Map();
  }

  /**
   * Call this when a VM has changed, or without a uuid if that could be any VM. Begins a new map: a read in
   * progress may have got the old definition, and puts it into the map that it began with.
   */
  forget(uuid?: string): void {
    if (this.#known === undefined) return;
    this.#known = new Map(uuid === undefined ? [] : [...this.#known].filter(([known]) => known !== uuid));
  }

  /** Returns the uuid if the name is known. An unknown name could be that of any VM. */
  forgetNamed(name: string | undefined): string | undefined {
    const [uuid] = [...this.present].find(([, definition]) => definition.name === name) ?? [];
    this.forget(uuid);
    return uuid;
  }
}
