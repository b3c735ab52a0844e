import { MinimeError } from '../../../contract/errors.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Clock } from '../../ports/clock.ts';
import type { JournalContent, JournalLine } from './journalEvents.ts';
import type { MovedVm } from './movedVms.ts';
import type { FoundRecord } from './runRecord.ts';

/** A definition with a valid signature, ready to be sent to the host that will start it. */
export interface GoodDefinition {
  state: 'good';
  uuid: string;
  name: string;
  /** Bytes. */
  memory: number;
  vcpus: number;
  autostart: boolean;
  /** As in `VmSpec`. */
  copyMark?: string | undefined;
  /** Unix milliseconds. */
  savedAt: number;
  /** The signed file, in the format of the quorum disk. */
  file: Buffer;
}

export type HomeDefinition =
  GoodDefinition | { state: 'tampered' | 'unreadable'; uuid: string; cause: string };

export type NewLine = Pick<JournalLine, 'id' | 'at' | 'event'>;

/**
 * The quorum disk of a host, as a failover uses it. All methods reject if the disk cannot be read or written.
 */
export interface HomeDisk {
  readonly home: string;
  definitions(): Promise<HomeDefinition[]>;
  runRecord(): Promise<FoundRecord>;
  moved(): Promise<MovedVm[]>;
  /** See `readGuests`. */
  guests(): Promise<ReadonlyMap<string, string>>;
  /** Time of the last complete sync in Unix milliseconds. Null if there was none. */
  lastSync(): Promise<number | null>;
  journal(): Promise<JournalContent>;
  /** Resolves when the line is on the disk. */
  append(line: NewLine): Promise<void>;
  /** Atomically replaces the journal with these lines, and keeps a copy of the old one. */
  beginJournal(lines: readonly NewLine[]): Promise<void>;
  /** Adds the VM to the list of moved VMs, then removes its definition. Safe to repeat. */
  handOver(vm: MovedVm): Promise<void>;
}

/** The same disk, but any call that takes longer than `ms` rejects with `timeout`. */
export function withTimeLimit(clock: Clock, ms: number, disk: HomeDisk): HomeDisk {
  return {
    home: disk.home,
    definitions: () => withTimeout(disk.definitions(), ms, { clock }),
    runRecord: () => withTimeout(disk.runRecord(), ms, { clock }),
    moved: () => withTimeout(disk.moved(), ms, { clock }),
    guests: () => withTimeout(disk.guests(), ms, { clock }),
    lastSync: () => withTimeout(disk.lastSync(), ms, { clock }),
    journal: () => withTimeout(disk.journal(), ms, { clock }),
    append: (line) => withTimeout(disk.append(line), ms, { clock }),
    beginJournal: (lines) => withTimeout(disk.beginJournal(lines), ms, { clock }),
    handOver: (vm) => withTimeout(disk.handOver(vm), ms, { clock }),
  };
}

export const gone = (home: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `The quorum disk of ${home} is not mounted here any more.`,
    cause: 'The cluster has moved it to another host.',
  });
