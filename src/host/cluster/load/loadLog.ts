import { join } from 'node:path';
import { z } from 'zod';
import { type LoadSample, type LoadSpan, loadSpanMs } from '../../../contract/host-api/load.ts';
import type { Host } from '../../host.ts';
import { writeAtomically } from '../../util/atomicFile.ts';
import { mkdir, open } from '../../util/files.ts';
import { readIfExists } from '../../util/filesIfThere.ts';
import { parseJson } from '../../util/json.ts';
import { LoadReader } from './load.ts';

/**
 * Load history of this host and its VMs: averages over a minute, ten minutes and an hour, in one file each.
 * Each line is one point in time.
 *
 * | file | kept | where |
 * |---|---|---|
 * | `load/1.jsonl` | an hour | in memory, since it is written each minute |
 * | `load/10.jsonl` | a week | on disk |
 * | `load/60.jsonl` | a month | on disk |
 */
const figures = z.tuple([z.number(), z.number()]);
const rowSchema = z.object({
  at: z.number(),
  /** CPU in percent, memory used in bytes. */
  host: figures,
  /** The same figures by uuid, for VMs that ran. */
  vms: z.record(z.string(), figures),
});
type Row = z.infer<typeof rowSchema>;

interface Tier {
  file: string;
  onMemory: boolean;
  everyMs: number;
  rows: number;
}

const tierOf = (file: string, span: LoadSpan, onMemory = false): Tier => {
  const { covers, every } = loadSpanMs[span];
  return { file, onMemory, everyMs: every, rows: Math.ceil(covers / every) };
};

const minutes = tierOf('1.jsonl', 'hour', true);
const tens = tierOf('10.jsonl', 'week');
const hours = tierOf('60.jsonl', 'month');
const tierFor: Record<LoadSpan, Tier> = { hour: minutes, day: tens, week: tens, month: hours };

/** A file is rewritten once it has this many times the rows that it needs. */
const slack = 1.25;

/** A folder of its own, so that programs that watch the parent folders are not woken every minute. */
const folderOf = ({ paths }: Host, { onMemory }: Tier): string =>
  join(onMemory ? paths.run : paths.state, 'load');

async function rowsOf(host: Host, tier: Tier): Promise<Row[]> {
  const text = (await readIfExists(join(folderOf(host, tier), tier.file))) ?? '';
  // Skips a line that a crash cut off.
  return text.split('\n').flatMap((line) => rowSchema.safeParse(parseJson(line)).data ?? []);
}

/** Records the load of the last minute. Call `note` every minute. */
export class LoadLog {
  readonly #host: Host;
  readonly #reader: LoadReader;
  /** Number of rows in each file that has been read. */
  readonly #rows = new Map<Tier, number>();
  /** Until when each file has averages of the finer one. */
  readonly #summedAt = new Map<Tier, number>();

  constructor(host: Host) {
    this.#host = host;
    this.#reader = new LoadReader(host);
  }

  async note(): Promise<void> {
    const load = await this.#reader.read();
    const row: Row = {
      at: this.#host.clock.now(),
      host: [load.cpuPercent, load.memoryTotal - load.memoryFree],
      vms: Object.fromEntries(
        Object.entries(load.vms).map(([uuid, vm]) => [uuid, [vm.cpuPercent, vm.memoryUsed]]),
      ),
    };
    await this.#add(minutes, row);
    await this.#sumUp(minutes, tens, row.at);
    await this.#sumUp(tens, hours, row.at);
  }

  /** Adds one row to the coarser file for each of its intervals, whatever the exact times of the calls. */
  async #sumUp(fine: Tier, coarse: Tier, now: number): Promise<void> {
    const last = this.#summedAt.get(coarse) ?? (await rowsOf(this.#host, coarse)).at(-1)?.at ?? now;
    this.#summedAt.set(coarse, now);
    if (Math.floor(last / coarse.everyMs) === Math.floor(now / coarse.everyMs)) return;
    const since = (await rowsOf(this.#host, fine)).filter(({ at }) => at > now - coarse.everyMs && at <= now);
    if (since.length > 0) await this.#add(coarse, average(since, now));
  }

  async #add(tier: Tier, row: Row): Promise<void> {
    const folder = folderOf(this.#host, tier);
    await mkdir(folder, { recursive: true, mode: 0o755 });
    const path = join(folder, tier.file);
    const count = (this.#rows.get(tier) ?? (await rowsOf(this.#host, tier)).length) + 1;
    this.#rows.set(tier, count);
    const line = `${JSON.stringify(row)}\n`;
    if (count > slack * tier.rows) {
      const kept = (await rowsOf(this.#host, tier))
        .slice(1 - tier.rows)
        .map((one) => `${JSON.stringify(one)}\n`);
      await writeAtomically(path, [...kept, line].join(''));
      this.#rows.set(tier, kept.length + 1);
      return;
    }
    const file = await open(path, 'a', 0o600);
    try {
      await file.appendFile(line);
    } finally {
      await file.close();
    }
  }
}

function average(rows: readonly Row[], at: number): Row {
  const mean = (all: readonly Row['host'][]): Row['host'] => {
    const of = (index: 0 | 1): number => all.reduce((sum, one) => sum + one[index], 0) / all.length;
    return [Math.round(of(0) * 10) / 10, Math.round(of(1))];
  };
  const uuids = new Set(rows.flatMap(({ vms }) => Object.keys(vms)));
  return {
    at,
    host: mean(rows.map(({ host }) => host)),
    vms: Object.fromEntries(
      [...uuids].map((uuid) => [
        uuid,
        mean(rows.flatMap(({ vms }) => (vms[uuid] === undefined ? [] : [vms[uuid]]))),
      ]),
    ),
  };
}

/** Load of the host, or of one VM while it ran here. Oldest first. */
export async function loadHistory(host: Host, span: LoadSpan, vm?: string): Promise<LoadSample[]> {
  const from = host.clock.now() - loadSpanMs[span].covers;
  return (await rowsOf(host, tierFor[span])).flatMap(({ at, host: own, vms }) => {
    const found = vm === undefined ? own : vms[vm];
    return at < from || found === undefined ? [] : [{ at, cpuPercent: found[0], memoryUsed: found[1] }];
  });
}
