import type { Fencing } from '../../../../contract/cluster/clusterState.ts';
import { CachedValue } from '../../../util/cachedValue.ts';
import { type Configuration, parseConfiguration } from './configuration.ts';
import type { WitnessClient } from './corosync/witnessClient.ts';
import type { PacemakerState } from './crmMon.ts';
import type { Documents } from './documents.ts';
import type { EngineTools } from './engineTools.ts';
import { readSbd, type SbdAnswer } from './sbd/readSbd.ts';
import type { parseSbdTimes } from './sbd/sbd.ts';

/** What follows from a CIB also depends on the time, since failures expire. */
const derivedValidMs = 15_000;

/**
 * Reuses the last result while the CIB stays the same. Most messages between Pacemaker's daemons change nothing, and we
 * read the CIB again three times after each.
 */
function unlessSame<T>(derive: (cib: string) => Promise<T>): (cib: string) => Promise<T> {
  let last: { cib: string; at: number; result: Promise<T> } | undefined;
  return (cib) => {
    const at = performance.now();
    if (last?.cib === cib && at - last.at < derivedValidMs) return last.result;
    const result = derive(cib);
    last = { cib, at, result };
    result.catch(() => {
      if (last?.result === result) last = undefined;
    });
    return result;
  };
}

/** The answers of the engine's tools. */
export class EngineParts {
  readonly conf: CachedValue<string | undefined>;
  readonly cmap: CachedValue<Map<string, string> | undefined>;
  readonly stats: CachedValue<Map<string, string> | undefined>;
  readonly quorum: CachedValue<Awaited<ReturnType<EngineTools['quorum']>>>;
  readonly witnessClient: CachedValue<WitnessClient>;
  readonly cib: CachedValue<string>;
  readonly pacemaker: CachedValue<PacemakerState>;
  readonly fenceHistory: CachedValue<Fencing['history'] | undefined>;
  readonly sbd: CachedValue<SbdAnswer>;
  readonly configuration: CachedValue<Configuration>;
  /** By poison-pill disk. */
  readonly #sbdTimes = new Map<string, ReturnType<typeof parseSbdTimes>>();

  /** `fencingStamp`: changes whenever a fencing has ended. */
  constructor(tools: EngineTools, documents: Documents, fencingStamp: () => string = () => '') {
    this.conf = new CachedValue(() => tools.corosyncConf());
    this.cmap = new CachedValue(() => tools.cmap());
    this.stats = new CachedValue(() => tools.linkStatistics());
    this.quorum = new CachedValue(() => tools.quorum());
    this.witnessClient = new CachedValue(() => tools.witnessClient());
    this.cib = new CachedValue(() => documents.cib());
    const view = unlessSame((cib) => tools.pacemaker(cib));
    this.pacemaker = new CachedValue(async () => await view(await this.cib.get()));
    this.fenceHistory = new CachedValue(() => tools.fenceHistory(), { stamp: fencingStamp });
    this.sbd = new CachedValue(() =>
      readSbd(tools, async (path) => {
        const times = this.#sbdTimes.get(path) ?? (await tools.poisonPillTimes(path));
        // Empty if the disk did not answer.
        if (times.msgwaitS !== undefined) this.#sbdTimes.set(path, times);
        return times;
      }),
    );
    const configuration = unlessSame(async (cib) => parseConfiguration(cib));
    this.configuration = new CachedValue(async () => await configuration(await this.cib.get()));
  }

  /** A poison-pill disk can be reformatted, which changes its times, only while no engine uses it. */
  forgetSbdTimes(): void {
    this.#sbdTimes.clear();
  }

  outdateCib(): void {
    for (const part of [this.cib, this.pacemaker, this.configuration]) part.invalidate();
  }

  /**
   * Everything that shows whether a host is a member or was fenced. Not the poison-pill disks: if one is dead,
   * it would delay the answer by seconds.
   */
  outdateMembers(): void {
    for (const part of [this.conf, this.cmap, this.quorum, this.fenceHistory]) part.invalidate();
    this.outdateCib();
  }

  outdateAll(): void {
    for (const part of [this.stats, this.sbd, this.witnessClient]) part.invalidate();
    this.outdateMembers();
  }
}
