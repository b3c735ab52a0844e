import type { Finding } from '../../../../contract/finding.ts';
import type { GoodDefinition, HomeDefinition, HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import { awayOnly, type MovedVm } from '../../../cluster/quorum-disk/movedVms.ts';
import { type JournalState, replay } from '../../../cluster/quorum-disk/replay.ts';
import type { FoundRecord, RunRecord } from '../../../cluster/quorum-disk/runRecord.ts';
import { diskWasOld } from '../../../protection/sync/findings.ts';
import { definedFields } from '../model/definedFields.ts';
import { journalRejected } from '../model/problems.ts';
import type { HomeView } from './wanted.ts';

/*
 * This file reads the files of one quorum disk at the beginning of a failover or rejoin. The *home* is the
 * host that the disk belongs to. wanted.ts then turns the resulting `HomeView` into the VMs of the round. A
 * VM is *wanted* if it should run.
 */

export interface HomeContents {
  view: HomeView;
  /** The journal of the last failover, even if that failover has ended. Undefined if the disk has none. */
  journal: JournalState | undefined;
  findings: Finding[];
  /** When all definitions were last saved, in Unix milliseconds. Null if never. */
  lastSync: number | null;
}

export interface ReadOptions {
  /** VMs that are wanted even if the run record does not have them. */
  alsoWanted?: ReadonlySet<string>;
  /** The VMs that this host has started while it could not write to its disk. Set only in a rejoin. */
  missedStarts?: ReadonlySet<string>;
  /** Which VMs are wanted if the run record is unusable: `all` of them, or `none` except `alsoWanted`. */
  withoutRecord: HomeView['withoutRecord'];
  /** By uuid, the host on which a VM ran without having been handed over to it. */
  lastKnown?: ReadonlyMap<string, string>;
  /**
   * The VMs to leave out, because they run on the home or someone shut them down there. Set only if the home
   * is up.
   */
  settled?: ReadonlySet<string> | undefined;
  /**
   * The VMs that have crashed since this host came back, each with the time at which that was noticed. Set
   * only in a rejoin.
   */
  crashed?: ReadonlyMap<string, number>;
  /**
   * The VMs that other hosts have. If the disk holds an old state, all other VMs in its run record are
   * wanted. Set only in a rejoin.
   */
  elsewhere?: ReadonlySet<string>;
  /**
   * Returns the hypervisor's own definition of a VM whose definition on the disk is damaged or missing. Set
   * only in a rejoin.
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
  const [storedDefinitions, storedRecord, storedMoves, guests, lastSync] = await Promise.all([
    disk.definitions(),
    disk.runRecord(),
    disk.moved(),
    // The list of guests only says which hosts the VMs belong to. If the list cannot be read, each VM starts
    // all the same, and counts as belonging to the home of this disk.
    disk.guests().catch(() => new Map<string, string>()),
    disk.lastSync(),
  ]);
  const record = usableRecord(storedRecord, options);
  const moved = storedMoves.filter((move) => !hasComeBackUnsaved(move, options));
  const inRecord = record.state === 'good' ? record.value.vms.map(({ uuid }) => uuid) : [];
  const movedAway = new Set(awayOnly(moved).map(({ uuid }) => uuid));
  const wanted = [...inRecord, ...(options.alsoWanted ?? [])].filter((uuid) => !movedAway.has(uuid));
  const allDefinitions = await withOwnDefinitions(storedDefinitions, wanted, options.ownDefinition);
  const definitions = allDefinitions.filter(({ uuid }) => options.settled?.has(uuid) !== true);
  const { withoutRecord, lastKnown, crashed, alsoWanted } = options;
  return {
    journal,
    lastSync,
    view: {
      home: disk.home,
      definitions,
      record,
      moved,
      guests,
      // A round continues only a failover that has not ended.
      journal: journal?.ended === false ? journal : undefined,
      withoutRecord,
      ...definedFields({ lastKnown, crashed, alsoWanted }),
    },
    findings: [
      ...(options.findings ?? []),
      ...rejected.map(({ line, cause }) => journalRejected(disk.home, line, cause)),
      ...(storedRecord.state === 'old' ? [diskWasOld(disk.home)] : []),
    ],
  };
}

/**
 * True if a VM that had moved away has run here again, and the disk has missed its return. Once a move is
 * `cleared`, this host has no definition from before it, so the VM's present definition must have come back.
 */
const hasComeBackUnsaved = ({ uuid, state }: MovedVm, { missedStarts }: ReadOptions): boolean =>
  state === 'cleared' && missedStarts?.has(uuid) === true;

/** Returns the run record without the VMs that this round must leave alone. */
function usableRecord(stored: FoundRecord, { elsewhere, settled }: ReadOptions): FoundRecord {
  // A record is `old` if the cluster knows of a newer one. A rejoin uses it without the VMs of other hosts.
  const record =
    stored.state === 'old' && elsewhere !== undefined ? without(stored.value, elsewhere) : stored;
  return record.state === 'good' && settled !== undefined ? without(record.value, settled) : record;
}

/** Returns the run record without these VMs. The result counts as good, even if the record was old. */
const without = (record: RunRecord, uuids: ReadonlySet<string>): FoundRecord => ({
  state: 'good',
  value: { ...record, vms: record.vms.filter(({ uuid }) => !uuids.has(uuid)) },
});

/** Returns the stored definitions, completed by `ownDefinition` for each wanted VM that has no good one. */
async function withOwnDefinitions(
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
