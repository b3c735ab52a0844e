import type { BackupJob, BackupSettings } from '../../../contract/backups/backup.ts';
import type { PointSummary } from '../../../contract/backups/backupStatus.ts';
import { isChosen } from '../../../contract/backups/chosenVms.ts';
import { isGap } from '../../../contract/backups/leftOut.ts';
import {
  type LoggedPoint,
  type LoggedWork,
  type LogLine,
  localDay,
  longestLogText,
  nightMs,
} from '../../../contract/backups/logbook.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import { limits } from '../../../contract/limits.ts';
import { coalesce } from '../../../util/queue.ts';
import { dayMs, minuteMs } from '../../../util/units.ts';
import type { BackupStatus } from '../../cluster/run-files/backupStatus.ts';
import type { Host } from '../../host.ts';
import { BookSender } from '../../store/logbook/copies.ts';
import { ownBook, readPage, writePage } from '../../store/logbook/pages.ts';
import { isPlausible } from '../../util/isPlausible.ts';
import type { BackedUpVm } from './due.ts';
import { lastDue } from './schedule.ts';

interface Subject {
  kind: LoggedWork;
  vm: BackedUpVm;
  repository: string;
}
/** The latest point of a VM in a job, and the night that is still owed, each as a text to compare. */
type Seen = { point: string; owed: string | undefined };
type Change = (line: LogLine) => Partial<LogLine>;

/** A page with thousands of VMs is not written again after each of their backups. */
const whileBusyMs = 5 * minuteMs;

const cut = (text: string): string => text.slice(0, longestLogText);
const keyOf = ({ kind, uuid, repository }: LogLine): string => `${kind}/${uuid}/${repository}`;

/** Writes this host's book of the logbook. Nothing fails or waits because that cannot be done. */
export class LogbookWriter {
  readonly #host: Host;
  readonly #settings: () => BackupSettings;
  readonly #sender: BookSender;
  /** What is still to be written, by day. */
  readonly #changes = new Map<string, { line: LogLine; change: Change }[]>();
  /** What `observe` has last noted of each job and VM, so that it reads no page while nothing happens. */
  #seen = new Map<string, Seen>();
  #writtenAt = Number.NEGATIVE_INFINITY;
  /** When a page has last changed, in Unix milliseconds. */
  changedAt: number | undefined;

  constructor(host: Host, settings: () => BackupSettings) {
    this.#host = host;
    this.#settings = settings;
    this.#sender = new BookSender(host);
  }

  /**
   * Notes the latest restore points, whoever has made them, and the backups that are due although no task is under
   * way: the repository may be away, so that none can even fail.
   */
  observe(
    { vms, repositories }: Pick<BackupStatus, 'vms' | 'repositories'>,
    isUnderWay: (task: Subject) => boolean,
  ): void {
    const now = this.#host.clock.now();
    const seen = new Map<string, Seen>();
    for (const { uuid, name, job, repository, from, last, dueSince, late, error } of vms) {
      const subject: Subject = {
        kind: from === undefined ? 'back-up' : 'copy',
        vm: { uuid, name },
        repository,
      };
      const isBypassed = repositories.find((each) => each.name === repository)?.vault?.isBypassed;
      // A copy may wait for its window, or take days, so it is owed only once it is late.
      // A VM without a point is due at once, although it may not have existed at the scheduled time.
      const isDue = dueSince !== undefined && (last !== undefined || error !== undefined);
      const isOwed = from === undefined ? isDue && !isUnderWay(subject) : late;
      const point = JSON.stringify([last?.name, last?.seal?.until, isBypassed]);
      const owed = isOwed ? `${this.#nightOf(subject.vm, now)} ${error?.message}` : undefined;
      const before = this.#seen.get(`${job}/${uuid}`);
      seen.set(`${job}/${uuid}`, { point, owed });
      // An old point at the first look is noted already, or is from before the logbook, which must not seem
      // to cover that time.
      const isNews = before === undefined ? now - (last?.at ?? 0) < dayMs : before.point !== point;
      if (last !== undefined && isNews) this.notePoint(subject, last, isBypassed);
      if (isOwed && owed !== before?.owed)
        this.#note(subject, now, (line) => ({
          isLate: from === undefined ? undefined : true,
          error: error ? cut(error.message) : line.error,
        }));
    }
    this.#seen = seen;
  }

  /** `isBypassed`: a host can get around the lock of this vault, so the point does not count as locked. */
  notePoint(subject: Subject, { name, at, seal, leftOut = [] }: PointSummary, isBypassed = false): void {
    if (!isPlausible(at, this.#host.clock.now())) return;
    const lacks = leftOut.filter(isGap).map(({ target }) => target);
    const point: LoggedPoint = {
      lockedUntil: seal?.isLocked === true && !isBypassed ? seal.until : undefined,
      lacks: lacks.length === 0 ? undefined : cut(lacks.join(', ')),
    };
    this.#note(subject, at, ({ points }) => ({ points: { ...points, [name]: point } }));
  }

  count(subject: Subject, outcome: 'passed' | 'unclear'): void {
    this.#note(subject, this.#host.clock.now(), (line) => ({ [outcome]: (line[outcome] ?? 0) + 1 }));
  }

  /** Wraps `work` so that its failure is noted. Work that was cancelled, or gave way to other work, has not failed. */
  watch<Args extends unknown[], T>(
    subject: Subject,
    work: (signal: AbortSignal, ...rest: Args) => Promise<T>,
  ): (signal: AbortSignal, ...rest: Args) => Promise<T> {
    return async (signal, ...rest) => {
      const began = this.#host.clock.now();
      try {
        return await work(signal, ...rest);
      } catch (error) {
        const { kind, message } = toErrorInfo(error);
        if (!signal.aborted && kind !== 'cancelled' && kind !== 'busy')
          this.#note(subject, began, ({ failed = 0 }) => ({ failed: failed + 1, error: cut(message) }));
        throw error;
      }
    };
  }

  /** Saves what was noted, and has it sent to other hosts in the background. `isBusy`: more is about to follow. */
  async save(isBusy: boolean): Promise<void> {
    if (!isBusy || this.#host.clock.elapsed() - this.#writtenAt >= whileBusyMs) await this.write();
    void this.#sender.send();
  }

  /** Never rejects. What a full disk refuses stays in memory for the next call. */
  readonly write = coalesce(async () => {
    for (const [day, changes] of [...this.#changes]) {
      this.#writtenAt = this.#host.clock.elapsed();
      const taken = [...changes];
      try {
        await this.#writeDay(day, taken);
      } catch (error) {
        return this.#host.log.warn({ error, day }, 'cannot save the logbook of backups');
      }
      changes.splice(0, taken.length);
      if (changes.length === 0) this.#changes.delete(day);
    }
  });

  async #writeDay(day: string, changes: readonly { line: LogLine; change: Change }[]): Promise<void> {
    const host = this.#host;
    const book = await ownBook(host);
    const before = await readPage(host, book, day);
    const byKey = new Map(before?.lines.map((line) => [keyOf(line), line]));
    for (const { line, change } of changes) {
      // The name and the schedule stay those that the VM had on that day.
      const known = byKey.get(keyOf(line)) ?? line;
      byKey.set(keyOf(line), { ...known, ...change(known) });
    }
    const lines = [...byKey.values()].slice(0, limits.logbookLines.value);
    if (JSON.stringify(lines) === JSON.stringify(before?.lines)) return;
    await writePage(host, { book, day, revision: (before?.revision ?? 0) + 1, lines });
    this.#sender.changed(day);
    this.changedAt = Math.floor(host.clock.now());
  }

  #note({ kind, vm, repository }: Subject, at: number, change: Change): void {
    const days = this.#jobsOf(vm)
      .filter((job) => kind === 'back-up' && job.repository === repository)
      .flatMap(({ schedule }) => schedule.days);
    const weekdays = days.length === 0 ? undefined : [...new Set(days)].sort((one, other) => one - other);
    const line = { kind, uuid: vm.uuid, name: cut(vm.name), repository: cut(repository), weekdays };
    const day = this.#nightOf(vm, at);
    const changes = this.#changes.get(day) ?? [];
    changes.push({ line, change });
    this.#changes.set(day, changes);
  }

  #nightOf(vm: BackedUpVm, at: number): string {
    const due = Math.max(0, ...this.#jobsOf(vm).map(({ schedule }) => lastDue(schedule, at)));
    return localDay(at - due < nightMs ? due : at);
  }

  #jobsOf(vm: BackedUpVm): BackupJob[] {
    return this.#settings().jobs.filter((job) => job.from === undefined && isChosen(job.vms, vm));
  }
}
