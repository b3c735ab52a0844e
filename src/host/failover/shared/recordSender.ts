import type { FailoverRecord } from '../../../contract/cluster/failover.ts';
import { pause, withTimeout } from '../../../util/time.ts';
import type { Clock } from '../../ports/clock.ts';
import type { Peers } from '../../ports/peers.ts';
import { hearsEachChange } from '../../util/hearsEachChange.ts';
import { Wakeup } from '../../util/wakeup.ts';

const leastMs = 1000;
/** For most members of a large cluster: after a power cut, all its hosts rejoin at once. */
const rejoinMs = 30_000;
const timeoutMs = 5000;

export interface RecordSenderOptions {
  self: string;
  clock: Clock;
  peers: Peers;
  /** Hosts that should get the record. */
  members: () => readonly string[];
  save: (record: FailoverRecord) => Promise<void>;
}

/**
 * Sends the growing record to all hosts, at most once a second each, always the newest version. A slow or
 * silent host delays neither the others nor the failover. It fetches the record when it rejoins.
 */
export class RecordSender {
  readonly #options: RecordSenderOptions;
  readonly #bells = new Map<string, Wakeup>();
  #latest: FailoverRecord | undefined;
  #closing = false;
  readonly #closed = new Wakeup();
  readonly #whenClosed = this.#closed.wait();
  readonly #tasks: Promise<void>[] = [];

  constructor(options: RecordSenderOptions) {
    this.#options = options;
  }

  update(record: FailoverRecord): void {
    this.#latest = record;
    for (const host of [this.#options.self, ...this.#options.members()]) {
      const bell = this.#bells.get(host);
      if (bell !== undefined) {
        bell.ring();
        continue;
      }
      const fresh = new Wakeup();
      this.#bells.set(host, fresh);
      this.#tasks.push(this.#serve(host, fresh));
    }
  }

  /** Resolves when every host has the last record, or did not accept it in time. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#closed.ring();
    for (const bell of this.#bells.values()) bell.ring();
    await Promise.all(this.#tasks);
  }

  async #serve(host: string, bell: Wakeup): Promise<void> {
    const { clock, self, members } = this.#options;
    let sent: FailoverRecord | undefined;
    for (;;) {
      const record = this.#latest;
      if (record !== undefined && record !== sent) {
        sent = record;
        const delivered = await this.#send(host, record);
        // A record that could not be delivered is sent again with the next change or on `close`. During
        // `close` it is not sent again.
        if (!delivered && !this.#closing) sent = undefined;
        await pause(clock, leastMs, this.#closing ? { woken: Promise.resolve() } : {});
        if (record.kind === 'rejoin' && host !== self && !hearsEachChange(host, members()))
          await pause(clock, rejoinMs, { woken: this.#whenClosed });
        if (delivered) continue;
      }
      if (this.#closing && sent === this.#latest) return;
      if (!this.#closing) await bell.wait();
    }
  }

  async #send(host: string, record: FailoverRecord): Promise<boolean> {
    const { self, clock, peers, save } = this.#options;
    try {
      const sending =
        host === self ? save(record) : peers.call(host, 'failover.record', { record }, { timeoutMs });
      await withTimeout(Promise.resolve(sending), timeoutMs + 1000, { clock });
      return true;
    } catch {
      return false;
    }
  }
}
