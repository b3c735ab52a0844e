import type { BackupSettings } from '../../../contract/backups/backup.ts';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { Clock } from '../../ports/clock.ts';
import type { OwnVm } from './ownVms.ts';
import type { UsersOfPoints } from './repositories.ts';

const retryMs = 10 * 60_000;
/** A restart of the VM ends the copy too. */
const firstRetryMs = 60_000;

/** The last attempt, which failed. */
interface Attempt {
  name: string;
  copyMark: string | undefined;
  /** By `clock.elapsed`. */
  retryAt: number;
  error: ErrorInfo;
}

/** A VM that runs here from a restore point. It needs that repository until its disks are copied. */
export interface OpenRestore {
  vm: OwnVm;
  folder: string;
}

/** VMs that were started directly from a restore point, and failed attempts to copy their disks. */
export class OpenRestores {
  readonly #attempts = new Map<string, Attempt>();
  /** When the disks of each VM were last copied completely, by `clock.elapsed`. */
  readonly #completed = new Map<string, number>();
  readonly #clock: Pick<Clock, 'elapsed'>;

  constructor(clock: Pick<Clock, 'elapsed'>) {
    this.#clock = clock;
  }

  /**
   * Restores to finish now. `at`: when we began to read the VMs, by `clock.elapsed`. `users`: the VMs that need a
   * repository, according to that repository.
   */
  due(
    { vms, at: vmsAt }: { vms: readonly OwnVm[]; at: number },
    repositories: BackupSettings['repositories'],
    users: (repository: string) => UsersOfPoints,
  ): OpenRestore[] {
    const open = vms.flatMap((vm) => {
      // A repository may still name a VM that has gone back to VMware, where it reads from no restore point.
      if (vm.isOnVmware === true) return [];
      const completed = this.#completed.get(vm.uuid) ?? -1;
      const user = repositories.find(({ name }) => {
        const { uuids, at } = users(name);
        return uuids.includes(vm.uuid) && at > completed;
      });
      const folder = (vmsAt > completed ? vm.runsFrom : undefined) ?? user?.folder;
      return vm.isActive && folder !== undefined ? [{ vm, folder }] : [];
    });
    for (const [uuid, { copyMark }] of this.#attempts)
      if (!open.some(({ vm }) => vm.uuid === uuid && (vm.copyMark ?? copyMark) === copyMark))
        this.#attempts.delete(uuid);
    return open.filter(({ vm }) => {
      const failed = this.#attempts.get(vm.uuid);
      return failed === undefined || this.#clock.elapsed() >= failed.retryAt;
    });
  }

  /** Runs `work`, which copies the disks of this VM, and remembers its outcome. */
  async noting<T>({ uuid, name, copyMark }: OwnVm, work: () => Promise<T>): Promise<T> {
    try {
      const result = await work();
      this.#attempts.delete(uuid);
      this.#completed.set(uuid, this.#clock.elapsed());
      return result;
    } catch (error) {
      const info = toErrorInfo(error);
      const waitMs = this.#attempts.has(uuid) || info.kind === 'cancelled' ? retryMs : firstRetryMs;
      this.#attempts.set(uuid, { name, copyMark, retryAt: this.#clock.elapsed() + waitMs, error: info });
      throw error;
    }
  }

  problems(host: string): Finding[] {
    return [...this.#attempts.values()].flatMap(({ name, error }) =>
      error.kind === 'busy' || error.kind === 'cancelled' ? [] : [unfinished(host, name, error)],
    );
  }
}

const unfinished = (host: string, name: string, { message, remedy }: ErrorInfo): Finding => ({
  id: 'restore-unfinished',
  severity: 'warning',
  host,
  subject: name,
  title: `${name} still runs from its restore point`,
  cause: `Its disks could not be copied: ${message}`,
  remedy: remedy ?? 'It is tried again every 10 minutes. Until then the VM needs the backup repository.',
});
