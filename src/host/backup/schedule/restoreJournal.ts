import { join } from 'node:path';
import { z } from 'zod';
import { type BackupTask, backupTaskSchema } from '../../../contract/backups/backupStatus.ts';
import { oneAtATime } from '../../../util/queue.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { isOrderedHere } from '../../copies/order.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { mkdir } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { writeStored } from '../../util/storedFile.ts';

export const journalSchema = z.object({
  tasks: z.array(backupTaskSchema),
  ended: z.array(backupTaskSchema).optional(),
});

const versionOf = (tasks: readonly BackupTask[]): string =>
  tasks.map(({ id, endedAt }) => `${id} ${endedAt}`).join();

const pathOf = (host: Host): string => join(host.paths.state, 'restores.json');

/**
 * The restores and imports that were ordered here, in a file that outlasts a power cut. Those that it cuts off are reported,
 * not continued: when the host is back, the order may be days old.
 */
export class RestoreJournal {
  /** Those that the previous agent has left, ended or not. */
  readonly left: readonly BackupTask[];
  readonly #host: Host;
  readonly #queue = oneAtATime();
  #saved: readonly BackupTask[] = [];
  #written: string;

  private constructor(host: Host, left: readonly BackupTask[]) {
    this.#host = host;
    this.left = left;
    this.#written = versionOf(left);
  }

  /** Notifies the admins of what was interrupted. Never rejects. */
  static async open(host: Host): Promise<RestoreJournal> {
    const { tasks = [], ended = [] } =
      (await readJsonIfExists(pathOf(host), journalSchema).catch(() => undefined)) ?? {};
    const journal = new RestoreJournal(host, [...tasks, ...ended]);
    const self = await nodeNameOf(host);
    for (const { vm, isImport } of tasks) {
      // An order that has died is reported from the record of copies. One whose process outlives the agent ends unreported.
      const lives = await isOrderedHere(host, vm.uuid).catch(() => true);
      if (!lives && (await knownCopies(host)).get(vm.uuid)?.order?.host === self) continue;
      notifyInBackground(host, {
        kind: 'vm-copies',
        title: `The ${isImport === true ? 'import' : 'restore'} of ${vm.name} on ${self} was interrupted.`,
        lines: [
          'That host or its agent was restarted.',
          `Look at ${vm.name}, and begin again if that is still needed.`,
        ],
      });
    }
    await journal.save(ended, false);
    return journal;
  }

  /** `isStopping`: what is cancelled now was not cancelled by an admin. Never rejects: a full disk must not prevent a restore. */
  save(all: readonly BackupTask[], isStopping: boolean): Promise<void> {
    // It may have taken hours, so nobody watches.
    for (const { id, vm, state, error, isImport } of all)
      if (state === 'failed' && this.#saved.some((task) => task.id === id))
        notifyInBackground(this.#host, {
          kind: 'vm-copies',
          title: `The ${isImport === true ? 'import' : 'restore'} of ${vm.name} has failed.`,
          lines: [error?.message, error?.cause, error?.remedy].filter((line) => line !== undefined),
        });
    const cutOff = this.#saved.filter(
      ({ id }) => isStopping && all.some((task) => task.id === id && task.state === 'cancelled'),
    );
    const tasks = [
      ...cutOff,
      ...all.filter(({ kind, endedAt }) => kind === 'restore' && endedAt === undefined),
    ];
    const ended = all.filter(({ id, kind }) => kind === 'restore' && !tasks.some((task) => task.id === id));
    const version = versionOf([...tasks, ...ended]);
    const isSame = version === this.#written;
    this.#written = version;
    this.#saved = tasks;
    const write = async (): Promise<void> => {
      if (isSame) return;
      await mkdir(this.#host.paths.state, { recursive: true, mode: 0o755 });
      await writeStored(pathOf(this.#host), journalSchema, { tasks, ended });
    };
    return this.#queue(write).catch((error: unknown) =>
      this.#host.log.warn({ error }, 'cannot save the list of ordered restores'),
    );
  }
}
