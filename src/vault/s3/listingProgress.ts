import { MinimeError } from '../../contract/errors.ts';
import { limits } from '../../contract/limits.ts';
import { minuteMs } from '../../util/units.ts';

/** Each object earns time, so a huge listing ends well as long as a full page takes less than 20 s. */
const [graceMs, perObjectMs] = [3 * minuteMs, 20];

/** Ends a listing that does not get on, or has no end. It relies on no order of names, since Storj has none. */
export class ListingProgress {
  readonly #address: string;
  readonly #asked = new Set<string>();
  #leftMs = graceMs;
  #empty = 0;

  constructor(address: string) {
    this.#address = address;
  }

  /** Call it for each page but the last. `tookMs` excludes the time that the reader of the listing takes. */
  note(objects: number, tookMs: number, next: Record<string, string>): void {
    const query = JSON.stringify(next);
    this.#empty = objects === 0 ? this.#empty + 1 : 0;
    // A fast beginning must not buy hours for a stall.
    this.#leftMs = Math.min(graceMs, this.#leftMs + objects * perObjectMs - tookMs);
    if (this.#asked.has(query)) throw this.#endless('It names the same next page twice.');
    if (this.#empty >= limits.vaultEmptyPages.value)
      throw this.#endless(`It has sent ${this.#empty} empty pages in a row.`);
    if (this.#leftMs < 0) throw this.#endless('For minutes, its pages have brought hardly any objects.');
    if (this.#asked.add(query).size >= limits.vaultPages.value)
      throw this.#endless(`It has more than ${limits.vaultPages.value} pages.`);
  }

  #endless(cause: string): MinimeError {
    return new MinimeError({
      kind: 'unreachable',
      message: `The listing of the bucket ${this.#address} does not end.`,
      cause,
      remedy: 'Try again later. If it stays so, ask the provider.',
    });
  }
}
