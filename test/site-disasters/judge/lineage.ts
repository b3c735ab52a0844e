import type { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';

export type Start = VmwareSite['starts'][number];
export type Copy = ReturnType<VmwareSite['copies']>[number];

/** Each write has a number of its own, so the last one stands for all the data of a disk. */
export const stateOf = ({ data }: { data: readonly number[] }): number => data.at(-1) ?? 0;

/** Knows which state of the data is the VM's, and which states it had before. */
export class Lineage {
  state = 0;
  /** The state before a roll-back. To return to it loses nothing until that is reported as done, or the guest writes. */
  former: number | undefined;
  readonly #clock: VmwareSite['clock'];
  /** Until when each earlier state was the VM's, in Unix milliseconds. */
  readonly #validUntil = new Map<number, number>();
  /** For each state, the one that the guest had before it. */
  readonly #writtenAfter = new Map<number, number>();

  constructor(clock: VmwareSite['clock']) {
    this.#clock = clock;
  }

  /** The present state, and all from which that has come. */
  get ownStates(): number[] {
    const own = new Set<number>();
    for (let { state } = this; !own.has(state); state = this.#writtenAfter.get(state) ?? 0) own.add(state);
    return [...own];
  }

  become(state: number): void {
    this.#validUntil.set(this.state, this.#clock.now());
    this.state = state;
    this.former = undefined;
  }

  wrote(state: number): void {
    this.#writtenAfter.set(state, this.state);
    this.become(state);
  }

  /** True if an earlier state was still the VM's at `time`, in Unix milliseconds. */
  wasValidAt(state: number, time: number): boolean {
    return (this.#validUntil.get(state) ?? 0) >= time;
  }

  /** Returns the writes that lead from `earlier` to the present state, or none if that does not come from it. */
  writesSince(earlier: number): number[] {
    const writes: number[] = [];
    for (let { state } = this; state !== earlier; state = this.#writtenAfter.get(state) ?? 0) {
      if (state === 0) return [];
      writes.push(state);
    }
    return writes;
  }
}
