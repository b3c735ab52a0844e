/** Knows what was written to one entry or one quorum disk, and which of that has counted. */
export class Ledger {
  readonly #written = new Set<string>();
  readonly #counted = new Set<string>();

  /** Call this before the change can reach any store. */
  writes(...facts: string[]): void {
    for (const fact of facts) this.#written.add(fact);
  }

  counts(facts: readonly string[]): void {
    for (const fact of facts) this.#counted.add(fact);
  }

  /** Call this when a read begins. The function that it returns says what is wrong with the result. */
  beginRead(): (shown: readonly string[]) => string | undefined {
    const due = [...this.#counted];
    return (shown) => {
      const lost = due.filter((fact) => !shown.includes(fact));
      if (lost.length > 0) return `lacks what had counted: ${lost.join(', ')}`;
      const invented = shown.filter((fact) => !this.#written.has(fact));
      return invented.length > 0 ? `shows what nobody wrote: ${invented.join(', ')}` : undefined;
    };
  }
}
