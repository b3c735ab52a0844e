import { coalesce } from '../../util/queue.ts';
import type { Host } from '../host.ts';
import { nodeNameOf } from '../host.ts';
import type { Watch } from '../ports/watch.ts';
import { type SentList, sendOwnList } from '../protection/sync/run-record/sendOwnList.ts';
import { mkdir, watchFolder } from '../util/files.ts';
import { hasOwnVmList, vmListsFolder } from '../wanted/vmLists.ts';

/** Sends this host's list of VMs to each member that does not have it as it is now. */
export class OwnListSender {
  readonly #host: Host;
  #sent = new Map<string, SentList>();
  /** Those that do not answer get it at the next call. Never rejects. */
  readonly send = coalesce(() =>
    this.#send().catch((error: unknown) =>
      this.#host.log.info({ error }, 'cannot send the list of the VMs of this host'),
    ),
  );

  constructor(host: Host) {
    this.#host = host;
  }

  /** Any process may sync, and this host may die a moment later. Empty if the system disk cannot be written. */
  async watch(): Promise<Watch[]> {
    try {
      const folder = await vmListsFolder(this.#host);
      const own = `${await nodeNameOf(this.#host)}.json`;
      await mkdir(folder, { recursive: true, mode: 0o700 });
      return [
        watchFolder(
          folder,
          (file = own) => {
            if (file === own) void this.send();
          },
          () => this.#host.log.warn({}, 'cannot watch the lists of VMs any more; each sync still sends them'),
        ),
      ];
    } catch (error) {
      this.#host.log.warn({ error }, 'cannot watch the lists of VMs');
      return [];
    }
  }

  /** Never rejects. */
  async isMissing(): Promise<boolean> {
    // A list that cannot be read must be made anew, like a missing one.
    return !(await hasOwnVmList(this.#host).catch(() => false));
  }

  async #send(): Promise<void> {
    this.#sent = await sendOwnList(this.#host, this.#sent);
  }
}
