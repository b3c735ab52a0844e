import type { Finding } from '../../../../contract/finding.ts';
import type { GoodDefinition, HomeDefinition, HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import { awayOnly } from '../../../cluster/quorum-disk/movedVms.ts';
import { type JournalState, replay } from '../../../cluster/quorum-disk/replay.ts';
import type { FoundRecord, RunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { diskWasOld } from '../../../protection/sync/findings.ts';
import { journalRejected } from '../model/problems.ts';
import type { HomeView } from './wanted.ts';

export interface HomeContents {
  view: HomeView;
  /** The journal of the last failover, whether that failover has ended or not. */
  journal: JournalState | undefined;
  findings: Finding[];
  /** When all definitions were last saved, in Unix milliseconds. Null if never. */
  lastSync: number | null;
}

export interface ReadOptions {
  /** VMs that are wanted even if the run record does not have them. */
  alsoWanted?: ReadonlySet<string>;
  /** Which VMs are wanted if the run record is unusable: `all` of them, or `none` except `alsoWanted`. */
  withoutRecord: HomeView['withoutRecord'];
  /** By uuid, the host on which a VM ran without having been handed over to it. */
  lastKnown?: ReadonlyMap<string, string>;
  /** Set if the home is up: its VMs that need nothing, because they run there or someone shut them down. */
  settled?: ReadonlySet<string> | undefined;
  /**
   * Set only in a rejoin: by uuid, when we noticed that a VM had stopped by itself since this host came back.
   */
  crashed?: ReadonlyMap<string, number>;
  /**
   * Set only in a rejoin: the VMs that other hosts have. If the disk holds an old state, all other VMs in its
   * run record are wanted.
   */
  elsewhere?: ReadonlySet<string>;
  /**
   * Set only in a rejoin. Returns the hypervisor's own definition of a VM whose definition on the disk is
   * damaged or missing.
   */
  ownDefinition?: (uuid: string) => Promise<GoodDefinition | undefined>;
  /** Findings about what could not be read while these options were put together. */
  findings?: readonly Finding[];
}

/** Reads everything that a failover needs from a quorum disk. Rejects if the disk cannot be read. */
export async function readHome(disk: HomeDisk, options: ReadOptions): Promise<HomeContents> {
  // `rejected` has the lines of the journal that are not trusted.
  const { lines, rejected } = await disk.journal();
  const journal = replay(lines);
  const [stored, storedRecord, moved, guests, lastSync] = await Promise.all([
    disk.definitions(),
    disk.runRecord(),
    disk.moved(),
    // This list only says which hosts the VMs belong to. No VM must stay down because it cannot be read.
    // Without the list, each VM starts all the same, and counts as belonging to the host of this disk.
    disk.guests().catch(() => new Map<string, string>()),
    disk.lastSync(),
  ]);
  const { elsewhere } = options;
  // A record is `old` if the cluster knows of a newer one. A rejoin uses it without the VMs of other hosts.
  const found =
    storedRecord.state === 'old' && elsewhere !== undefined
      ? without(storedRecord.value, elsewhere)
      : storedRecord;
  const record =
    found.state === 'good' && options.settled !== undefined ? without(found.value, options.settled) : found;
  const ran = record.state === 'good' ? record.value.vms.map(({ uuid }) => uuid) : [];
  const away = new Set(awayOnly(moved).map(({ uuid }) => uuid));
  const wanted = [...ran, ...(options.alsoWanted ?? [])].filter((uuid) => !away.has(uuid));
  const definitions = (await completed(stored, wanted, options.ownDefinition)).filter(
    ({ uuid }) => options.settled?.has(uuid) !== true,
  );
  return {
    journal,
    lastSync,
    view: {
      home: disk.home,
      definitions,
      record,
      moved,
      guests,
      journal: journal?.ended === false ? journal : undefined,
      withoutRecord: options.withoutRecord,
      ...(options.lastKnown === undefined ? {} : { lastKnown: options.lastKnown }),
      ...(options.crashed === undefined ? {} : { crashed: options.crashed }),
      ...(options.alsoWanted === undefined ? {} : { alsoWanted: options.alsoWanted }),
    },
    findings: [
      ...(options.findings ?? []),
      ...rejected.map(({ line, cause }) => journalRejected(disk.home, line, cause)),
      ...(storedRecord.state === 'old' ? [diskWasOld(disk.home)] : []),
    ],
  };
}

/** Returns the run record without these VMs. The result counts as good, even if the record was old. */
const without = (record: RunRecord, uuids: ReadonlySet<string>): FoundRecord => ({
  state: 'good',
  value: { ...record, vms: record.vms.filter(({ uuid }) => !uuids.has(uuid)) },
});

/** Returns the stored definitions, completed by `ownDefinition` for each wanted VM that has no good one. */
async function completed(
  stored: readonly HomeDefinition[],
  wanted: readonly string[],
  ownDefinition: ReadOptions['ownDefinition'],
): Promise<HomeDefinition[]> {
  const byUuid = new Map(stored.map((each) => [each.uuid, each]));
  for (const uuid of wanted) {
    if (byUuid.get(uuid)?.state === 'good') continue;
    const own = await ownDefinition?.(uuid);
    if (own !== undefined) byUuid.set(uuid, own);
  }
  return [...byUuid.values()];
}
