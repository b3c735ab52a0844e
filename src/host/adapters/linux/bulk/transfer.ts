import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { MiB } from '../../../../util/units.ts';
import type { Clock } from '../../../ports/clock.ts';
import { writeUntilReboot } from '../../../util/atomicFile.ts';
import { rm } from '../../../util/files.ts';
import { namesIn, readJsonIfExists } from '../../../util/filesIfThere.ts';
import type { Network } from './network.ts';
import { budgetOf, type Card, corosyncAddresses, shareOf } from './rule.ts';

export interface TransferDeps {
  config: () => Promise<HostConfig | undefined>;
  network: Network;
  clock: Clock;
  runFolder: string;
}

/** Corosync may move to this link, and other transfers begin and end. */
const lookEveryMs = 2000;
/** A transfer that has not noted its rate for so long is idle, or dead. */
const activeMs = 3 * lookEveryMs;
const cardsValidMs = 30_000;
/** Timers fire late, and so much of that is made up for. */
const lateMs = 10;

/** `rate`: bytes per second. Absent while a transfer that has just begun does not know it. */
const noteSchema = z.object({ at: z.number(), rate: z.number().nonnegative().optional() });

/**
 * One transfer of bulk data to or from a machine, under the rule of `rule.ts`. Those that have a limit note their
 * rates in a folder, so that all processes of this host keep to one budget.
 */
export class Transfer {
  readonly #deps: TransferDeps;
  readonly #machines: readonly string[];
  readonly #folder: string;
  readonly #name = `${randomUUID()}.json`;
  readonly #cards = new Map<string, { at: number; found: Promise<Card[] | undefined> }>();
  #lookedAt = Number.NEGATIVE_INFINITY;
  /** Since the last look. */
  #bytes = 0;
  #limit: Promise<number | undefined> | undefined;
  /** When the limit has paid for all bytes so far, by `clock.elapsed`. */
  #paidAt = Number.NEGATIVE_INFINITY;

  /** With several `machines`, as with multipath, all data may go to any one of them. */
  constructor(deps: TransferDeps, ...machines: string[]) {
    this.#deps = deps;
    this.#machines = machines;
    // Not directly in the run folder, where each change wakes the agent.
    this.#folder = join(deps.runFolder, 'bulk-traffic');
  }

  /**
   * For a transfer that another program paces. Counts the bytes since the last call, and resolves with the bytes
   * per second that are allowed now. Undefined: no limit.
   */
  async limit(bytes: number): Promise<number | undefined> {
    this.#bytes += bytes;
    if (this.#isDue()) this.#limit = this.#look();
    return await this.#limit;
  }

  /** Counts these bytes, and resolves when those before them are within the limit. */
  readonly pace = async (bytes: number): Promise<void> => {
    const { clock } = this.#deps;
    this.#bytes += bytes;
    // A connection that carries little starts no tool.
    if (this.#bytes >= MiB && this.#isDue()) {
      const looking = this.#look();
      // The last limit holds meanwhile, so that a slow tool does not hold up the data.
      this.#limit ??= looking;
      void looking.then(() => {
        this.#limit = looking;
      });
    }
    const limit = await this.#limit;
    if (limit === undefined || bytes === 0) return;
    const now = clock.elapsed();
    const start = Math.max(this.#paidAt, now - lateMs);
    this.#paidAt = start + (1000 * bytes) / limit;
    if (start > now) await clock.sleep(Math.ceil(start - now));
  };

  /** Gives its share to the others at once. Without this, they take it some seconds later. */
  async end(): Promise<void> {
    await rm(join(this.#folder, this.#name), { force: true }).catch(() => undefined);
  }

  #isDue(): boolean {
    return this.#deps.clock.elapsed() - this.#lookedAt >= lookEveryMs;
  }

  /** Never rejects. */
  async #look(): Promise<number | undefined> {
    const { clock, network } = this.#deps;
    const ms = clock.elapsed() - this.#lookedAt;
    const rate = Number.isFinite(ms) ? (1000 * this.#bytes) / ms : undefined;
    this.#lookedAt = clock.elapsed();
    this.#bytes = 0;
    // A configuration that cannot be read is a problem of its own, which must not end a restore.
    const config = await this.#deps.config().catch(() => undefined);
    const hosts = Object.keys(config?.dispatch?.hosts ?? {}).length;
    if (hosts < 2) return undefined;
    const addresses = corosyncAddresses(config, await network.connectedLinks());
    const cardsOf = (machines: readonly string[]) =>
      Promise.all(machines.map((machine) => this.#cardsTo(machine)));
    const [own, ofCorosync] = await Promise.all([cardsOf(this.#machines), cardsOf(addresses)]);
    const cards = own.includes(undefined) ? undefined : own.flatMap((each) => each ?? []);
    const budget = budgetOf({ cards, ofCorosync, hosts });
    // With a full /run, each transfer has the budget to itself.
    return budget === undefined ? undefined : shareOf(budget, await this.#others(rate).catch(() => []));
  }

  #cardsTo(machine: string): Promise<Card[] | undefined> {
    const { clock, network } = this.#deps;
    const known = this.#cards.get(machine);
    if (known !== undefined && clock.elapsed() - known.at < cardsValidMs) return known.found;
    const found = network.cardsTo(machine);
    this.#cards.set(machine, { at: clock.elapsed(), found });
    return found;
  }

  /** Notes the own rate, and resolves with those of the other transfers. */
  async #others(rate: number | undefined): Promise<number[]> {
    const now = this.#deps.clock.now();
    await writeUntilReboot(join(this.#folder, this.#name), JSON.stringify({ at: now, rate }));
    const rates: number[] = [];
    for (const name of await namesIn(this.#folder)) {
      if (name === this.#name || !/^[\da-f-]{36}\.json$/.test(name)) continue;
      const note = await readJsonIfExists(join(this.#folder, name), noteSchema);
      if (note !== undefined && Math.abs(now - note.at) < activeMs)
        rates.push(note.rate ?? Number.POSITIVE_INFINITY);
      else await rm(join(this.#folder, name), { force: true });
    }
    return rates;
  }
}
