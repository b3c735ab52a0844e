import { join } from 'node:path';
import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { QuorumDisksSection, StoredDefinition } from '../../../contract/host-api/hostState.ts';
import { storageHangs, withTimeout } from '../../../util/time.ts';
import { DefinitionStore, type Stored } from '../../cluster/quorum-disk/store.ts';
import { readLastSync } from '../../cluster/quorum-disk/syncMark.ts';
import { readSyncState } from '../../cluster/run-files/syncProgress.ts';
import { configIfGood, type Host } from '../../host.ts';
import type { MountedDisk } from '../../ports/quorumDisks.ts';
import { readdir, stat } from '../../util/files.ts';
import { findingOf } from '../../util/findingOf.ts';
import { diskProblems } from './diskProblems.ts';

type DiskState = QuorumDisksSection['disks'][number];

const answerTimeoutMs = 5000;
/**
 * How often we measure the free space, unless the definitions change or could not be saved. Each measurement takes a
 * process.
 */
const measureEveryMs = 10 * 60_000;
/** How often we look at the disk again while a sync has problems, or the disk does not return a definition. */
const troubledEveryMs = 60_000;
/**
 * How often we look at each definition, in case one has changed without its folder. Each takes a message to the process
 * of the disk. Nothing of ours does that, and a sync, which reads them all, replaces such a file.
 */
const lookEveryMs = 5 * 60_000;
const settledMs = 1000;

/** What a disk held when it last answered. */
interface Contents {
  size: number;
  used: number;
  lastSyncAt: number | null;
  stored: Stored[];
  /** The files that `stored` was read from. */
  files: string;
  /**
   * Time of their folder. Our own writes replace files, which changes it. Undefined if it was so recent that
   * another change right after it might have left the same time.
   */
  changedAt: number | undefined;
  /** When we last looked at each file, by `clock.elapsed`. */
  lookedAt: number;
  /** When we last measured `size` and `used`, by `clock.elapsed`. */
  measuredAt: number;
}

/**
 * Reads definitions only if their folder has changed. If a disk hangs, it gets no further request until it
 * has answered the first.
 */
export class QuorumDisksReader {
  readonly #host: Host;
  readonly #known = new Map<string, Contents>();
  readonly #asked = new Map<string, Promise<Contents>>();
  #measureEveryMs = measureEveryMs;

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * `hashes`: hashes of the definitions that the hypervisor of this host has now, by UUID. Undefined while it
   * does not answer.
   */
  async read(hashes: ReadonlyMap<string, string> | undefined): Promise<QuorumDisksSection> {
    const sync = await readSyncState(this.#host);
    // A disk that is full may be the cause, and only a measurement shows it.
    this.#measureEveryMs = (sync.last?.problems.length ?? 0) > 0 ? troubledEveryMs : measureEveryMs;
    const mounted = await this.#host.quorumDisks.mounted();
    const disks = await Promise.all(mounted.map((disk) => this.#describe(disk, hashes)));
    if ((await configIfGood(this.#host)) === undefined) return { disks };
    return { sync, disks };
  }

  async #describe(disk: MountedDisk, hashes: ReadonlyMap<string, string> | undefined): Promise<DiskState> {
    const own = (await configIfGood(this.#host))?.nodeName === disk.home;
    const problems: Finding[] = [];
    try {
      const waited = `The quorum disk of ${disk.home} does not answer.`;
      this.#known.set(
        disk.home,
        await withTimeout(this.#ask(disk), answerTimeoutMs, { message: waited, remedy: storageHangs }),
      );
    } catch (error) {
      if (!(error instanceof MinimeError) && (error as NodeJS.ErrnoException).code === undefined) throw error;
      problems.push(findingOf(error, { id: 'quorum-disk-no-answer', severity: 'error', host: disk.home }));
    }
    const { size = 0, used = 0, lastSyncAt = null, stored = [] } = this.#known.get(disk.home) ?? {};
    const definitions = stored.map((each) => describeStored(each, own ? hashes : undefined));
    const judged = diskProblems({
      disk,
      size,
      used,
      own,
      definitions,
      lastSyncAt,
      now: this.#host.clock.now(),
    });
    return {
      home: disk.home,
      source: disk.source,
      size,
      used,
      readOnly: disk.readOnly,
      lastSyncAt,
      definitions,
      problems: [...problems, ...judged],
    };
  }

  #ask(disk: MountedDisk): Promise<Contents> {
    const asked = this.#asked.get(disk.home) ?? this.#read(disk);
    this.#asked.set(disk.home, asked);
    const answered = (): void => void this.#asked.delete(disk.home);
    asked.then(answered, answered);
    return asked;
  }

  /** Notices a file that was changed in place only after some minutes. */
  async #read({ home, folder }: MountedDisk): Promise<Contents> {
    const { clock, quorumDisks } = this.#host;
    const definitions = join(folder, 'definitions');
    const lastSyncAt = await readLastSync(folder);
    const { mtimeMs } = await stat(definitions);
    const known = this.#known.get(home);
    const now = clock.elapsed();
    const isMeasured = known !== undefined && now - known.measuredAt < this.#measureEveryMs;
    // Storage that has trouble may return a file later that it did not return before.
    const isTroubled = known?.stored.some(({ state }) => state === 'unreadable') === true;
    const lookAgainMs = isTroubled ? troubledEveryMs : lookEveryMs;
    const isSeen = known?.changedAt === mtimeMs && now - known.lookedAt < lookAgainMs;
    if (isMeasured && isSeen) return { ...known, lastSyncAt };
    const changedAt = clock.now() - mtimeMs > settledMs ? mtimeMs : undefined;
    const files = await filesIn(definitions);
    const isSame = known?.files === files && !isTroubled;
    if (isMeasured && isSame) return { ...known, lastSyncAt, changedAt, lookedAt: now };
    const { size, used } = await quorumDisks.usage(home);
    const stored = isSame ? known.stored : await this.#stored(home, folder);
    return { size, used, lastSyncAt, stored, files, changedAt, lookedAt: now, measuredAt: now };
  }

  async #stored(home: string, folder: string): Promise<Stored[]> {
    const config = await configIfGood(this.#host);
    if (config === undefined) return [];
    const key = await this.#host.clusterKey();
    return await new DefinitionStore({ folder, home, clusterId: config.clusterId, key }).list();
  }
}

/** Differs after any change to a file in the folder. Each file is a request to the process of the disk. */
async function filesIn(folder: string): Promise<string> {
  const names = (await readdir(folder)).sort();
  const files = await Promise.all(
    names.map(async (name) => {
      const { size, ctimeMs, ino } = await stat(join(folder, name));
      return `${name}:${size}:${ctimeMs}:${ino}`;
    }),
  );
  return files.join('\n');
}

/**
 * While the hypervisor does not answer, a definition with a valid signature counts as current: nothing
 * suggests otherwise. So does that of a VM that cannot be read, whose hash is empty.
 */
function describeStored(stored: Stored, hashes: ReadonlyMap<string, string> | undefined): StoredDefinition {
  const { uuid } = stored;
  if (stored.state !== 'good')
    return {
      uuid,
      name: uuid,
      hash: '',
      savedAt: 0,
      state: stored.state,
      ...(stored.isNewer ? { isNewer: true } : {}),
    };
  const { name, hash, savedAt, memory, vcpus } = stored.definition;
  const present = hashes?.get(uuid);
  const state =
    hashes === undefined || present === hash || present === ''
      ? 'current'
      : present === undefined
        ? 'orphan'
        : 'stale';
  return { uuid, name, hash, savedAt, memory, vcpus, state };
}
