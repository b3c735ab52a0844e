import type { Finding } from '../../../contract/finding.ts';
import { oneAtATime } from '../../../util/queue.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Host } from '../../host.ts';
import { makeFolder } from '../../quorum-disk/room.ts';
import { type DiskKey, readSigned, writeSigned } from '../../quorum-disk/signedFile.ts';
import { findingOf } from '../../util/findingOf.ts';
import { emptyLedger, type Ledger, ledgerSchema } from './ledger.ts';

/** No host's folder can have this name. */
const file = '_failover.json';

/** The ledger on the quorum disk. */
export class Journal {
  readonly ledger: Ledger;
  problem: Finding | undefined;
  readonly #host: Host;
  readonly #disk: DiskKey;
  readonly #inTurn = oneAtATime();
  #saved: string;
  #next: Promise<boolean> | undefined;
  #isClosed = false;

  private constructor(host: Host, disk: DiskKey, ledger: Ledger) {
    this.#host = host;
    this.#disk = disk;
    this.ledger = ledger;
    this.#saved = JSON.stringify(ledger);
  }

  /** One that is not trusted begins anew, from the hosts' last states. */
  static async open(host: Host, disk: DiskKey): Promise<Journal> {
    const found = await readSigned(disk, file, 'vmware', ledgerSchema);
    if ('cause' in found) host.log.error({ cause: found.cause }, 'cannot use the journal of the ESXi hosts');
    // What was read may be shared with a cache.
    return new Journal(
      host,
      disk,
      found.state === 'good' ? (JSON.parse(JSON.stringify(found.value)) as Ledger) : emptyLedger(),
    );
  }

  /** False if the ledger as it is now did not get there in time. Never rejects. */
  save(): Promise<boolean> {
    this.#next ??= withTimeout(
      this.#inTurn(() => this.#write()),
      5000,
      { clock: this.#host.clock },
    ).then(
      () => {
        this.problem = undefined;
        return !this.#isClosed;
      },
      (error: unknown) => {
        this.problem = findingOf(error, { id: 'vmware-journal-not-saved', severity: 'error' });
        this.problem = {
          ...this.problem,
          cause: this.problem.title,
          title: 'Minime cannot save which VMs of ESXi hosts should run.',
        };
        return false;
      },
    );
    return this.#next;
  }

  /** Nothing is written once this has resolved. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#inTurn(async () => undefined);
  }

  async #write(): Promise<void> {
    // Those who ask in the same moment share one write.
    await Promise.resolve();
    this.#next = undefined;
    const text = JSON.stringify(this.ledger);
    if (text === this.#saved || this.#isClosed) return;
    await makeFolder(this.#disk.folder);
    await writeSigned(this.#disk, file, 'vmware', ledgerSchema, JSON.parse(text) as Ledger);
    this.#saved = text;
  }
}
