import type { VmBackup } from '../../../contract/backups/backupStatus.ts';
import { isGap, leftOutText } from '../../../contract/backups/leftOut.ts';
import { count } from '../../../util/words.ts';
import { noteOutage } from '../../cluster/history/note.ts';
import { backupsFailingMessage, backupsGoodMessage } from '../../cluster/notify/message.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import type { Host } from '../../host.ts';
import type { BackupMemory } from './memory.ts';
import { concernsOf } from './problems.ts';

/** A VM that runs here with data of a damaged restore point. */
export interface DamagedVm {
  uuid: string;
  name: string;
  damage: string;
}

/** What a host knows of its VMs now. */
interface Situation {
  /** UUIDs of the VMs that are here. */
  here: readonly string[];
  /** Those that this host backs up. */
  vms: readonly VmBackup[];
  damaged: readonly DamagedVm[];
}

/**
 * Notifies admins of VMs whose backups need attention: once for each VM and concern, since a later one may be worse,
 * and once when all are fine again. A VM that has left is not fine: its new host looks after it.
 */
export class BackupAlerts {
  readonly #host: Host;
  readonly #memory: BackupMemory;

  constructor(host: Host, memory: BackupMemory) {
    this.#host = host;
    this.#memory = memory;
  }

  /** Does not wait for messages to be sent. */
  async tell(self: string, { here, vms, damaged }: Situation): Promise<void> {
    const bad = vms.filter((vm) => concernsOf(vm).length > 0);
    const { told } = this.#memory;
    const concerns = [
      ...bad.flatMap((vm) => concernsOf(vm).map((concern) => `${vm.uuid} ${concern}`)),
      ...damaged.map(({ uuid }) => `${uuid} runs-damaged`),
    ];
    const now = [...new Set(concerns)];
    if (now.length === told.length && now.every((concern) => told.includes(concern))) return;
    const isNews = now.some((concern) => !told.includes(concern));
    const isOver = now.length === 0 && told.some((concern) => here.some((uuid) => concern.startsWith(uuid)));
    await this.#memory.setTold(now);
    const names = [...new Set([...bad, ...damaged].map(({ name }) => name))];
    const event = {
      kind: 'backups-failing' as const,
      severity: 'error' as const,
      host: self,
      text: `Backups of ${names.length} ${names.length === 1 ? 'VM' : 'VMs'} on ${self} need attention.`,
      details: [
        ...damaged.map(({ name, damage }) => `${name} runs with damaged data. ${damage}`),
        ...bad.map(lineOf),
      ],
    };
    await noteOutage(this.#host, event, { over: now.length === 0 });
    if (isNews) notifyInBackground(this.#host, backupsFailingMessage(event.text, event.details));
    else if (isOver) notifyInBackground(this.#host, backupsGoodMessage(self));
  }
}

const lineOf = ({ name, last, error, damage, bootFailure, held }: VmBackup): string =>
  [
    ...(damage === undefined ? [] : [damage]),
    ...(bootFailure === undefined ? [] : [`${name} does not boot from its restore point. ${bootFailure}`]),
    last === undefined
      ? `No backup of ${name} is known.`
      : `${name} was last backed up at ${new Date(last.at).toISOString()}.`,
    ...(last?.leftOut ?? []).filter(isGap).map(leftOutText),
    ...(held === undefined
      ? []
      : [
          `Its job would delete ${count(held.length, 'restore point')} that it did not make, and waits for your decision.`,
        ]),
    ...(error === undefined ? [] : [error.message]),
  ].join(' ');
