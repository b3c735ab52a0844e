import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { type Bucket } from '../../../src/contract/backups/vault.ts';
import { vaultWatchSchema, type WatchedVault } from '../../../src/contract/console-api/calls/vaultCalls.ts';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import { type Finding } from '../../../src/contract/finding.ts';
import { oneAtATime } from '../../../src/util/queue.ts';
import { hourMs, minuteMs } from '../../../src/util/units.ts';
import { type StoreClock } from '../../../src/vault/objectStore.ts';
import { S3Store } from '../../../src/vault/s3/s3Store.ts';
import { watchVault, withinDeadline } from '../../../src/vault/watch.ts';
import { type Clock } from '../clock.ts';
import { type EventHub } from '../events.ts';
import { type JsonFile } from '../files/jsonFile.ts';
import { type SecretStorage } from '../secrets/secretStorage.ts';

export const watchesFileSchema = z.object({ format: z.literal(1), watches: z.array(vaultWatchSchema) });
export type WatchesFile = z.infer<typeof watchesFileSchema>;
export const noWatches: WatchesFile = { format: 1, watches: [] };

type Watch = z.infer<typeof vaultWatchSchema>;
type Named = Pick<Watch, 'clusterId' | 'name'>;
type Secrets = Pick<Bucket, 'secretKey' | 'proxy'>;

interface Options {
  value: WatchesFile;
  file: JsonFile<WatchesFile>;
  secretStorage: SecretStorage;
  events: EventHub;
  clock: Clock;
}

/** One look at a bucket may take this long. The other buckets wait for it. */
const lookMs = hourMs / 4;
const everyMs = 6 * hourMs;
const idOf = ({ clusterId, name }: Named): string => `vault ${clusterId} ${name}`;

/** Reads buckets from this computer while the console runs, since hosts that were taken over can report anything. */
export class VaultWatcher {
  readonly #options: Options;
  readonly #found = new Map<string, Pick<WatchedVault, 'checkedAt' | 'problems' | 'stopped'>>();
  readonly #inTurn = oneAtATime();
  readonly #stop = new AbortController();
  readonly #timer: NodeJS.Timeout;
  readonly #startedAt: number;
  #watches: Watch[];

  constructor(options: Options) {
    this.#options = options;
    this.#startedAt = options.clock.now();
    this.#watches = options.value.watches;
    // Timers stand still while a laptop sleeps.
    this.#timer = setInterval(() => void this.look(), 10 * minuteMs).unref();
    void this.look();
  }

  list(): WatchedVault[] {
    return this.#watches.map(({ clusterId, name, bucket }) => ({
      clusterId,
      name,
      bucket,
      problems: [],
      ...this.#found.get(idOf({ clusterId, name })),
    }));
  }

  /** Rejects, and changes nothing, unless the bucket can be read. */
  async set({ secrets: given, ...wanted }: Watch & { secrets?: Secrets | undefined }): Promise<void> {
    const secrets = given ?? (await this.#secretsOf(wanted));
    await this.#read(wanted, secrets);
    const before = this.#watches.find((watch) => idOf(watch) === idOf(wanted));
    const retired = [
      ...wanted.retired,
      ...(before?.retired ?? []).filter((uuid) => !(uuid in wanted.expected)),
    ];
    const expected = Object.fromEntries(
      Object.entries({ ...before?.expected, ...wanted.expected }).filter(([uuid]) => !retired.includes(uuid)),
    );
    await this.#options.secretStorage.set(idOf(wanted), JSON.stringify(secrets));
    await this.#replace(wanted, [{ ...wanted, expected, retired }]);
    await this.look();
  }

  async remove(vault: Named): Promise<void> {
    if (this.#watches.every((watch) => idOf(watch) !== idOf(vault))) return;
    await this.#replace(vault, []);
    await this.#options.secretStorage.delete(idOf(vault));
  }

  /** Reads the buckets that are due. Never rejects. */
  look(): Promise<void> {
    return this.#inTurn(async () => {
      for (const watch of this.#watches) {
        const now = this.#options.clock.now();
        const { checkedAt, problems: before = [] } = this.#found.get(idOf(watch)) ?? {};
        if (checkedAt !== undefined && Math.abs(now - checkedAt) < everyMs) continue;
        const found = await this.#secretsOf(watch)
          .then((secrets) => this.#read(watch, secrets))
          .then(
            ({ problems, stopped }) => ({
              checkedAt: now,
              problems,
              stopped: stopped.map((uuid) => ({ uuid, name: watch.expected[uuid] ?? uuid })),
            }),
            (error: unknown) => ({
              checkedAt,
              problems: [
                ...before.filter(({ id }) => id !== 'vault-not-watched'),
                notWatched(watch, toErrorInfo(error), now - (checkedAt ?? this.#startedAt) > watch.ageMs),
              ],
            }),
          );
        this.#found.set(idOf(watch), found);
        this.#tell();
      }
    });
  }

  dispose(): void {
    clearInterval(this.#timer);
    this.#stop.abort();
  }

  #replace(vault: Named, by: Watch[]): Promise<void> {
    return this.#inTurn(async () => {
      const watches = [...this.#watches.filter((watch) => idOf(watch) !== idOf(vault)), ...by];
      await this.#options.file.write({ format: 1, watches });
      this.#watches = watches;
      this.#found.delete(idOf(vault));
      this.#tell();
    });
  }

  #tell(): void {
    this.#options.events.emit('vault.watched', { vaults: this.list() });
  }

  #read(watch: Watch, secrets: Secrets): ReturnType<typeof watchVault> {
    const clock: StoreClock = {
      now: () => this.#options.clock.now(),
      sleep: (ms, signal) => delay(ms, undefined, { signal }),
    };
    return withinDeadline(lookMs, (signal) => {
      const stop = AbortSignal.any([signal, this.#stop.signal]);
      return watchVault(new S3Store({ ...watch.bucket, ...secrets }, clock, stop), watch.name, watch);
    });
  }

  async #secretsOf(vault: Named): Promise<Secrets> {
    const kept = await this.#options.secretStorage.get(idOf(vault));
    if (kept !== null) return JSON.parse(kept) as Secrets;
    throw new MinimeError({
      kind: 'auth-failed',
      message: 'This console does not have the secret key.',
      remedy:
        'Enter it under Backups, Watch. Without a keyring or passphrase, it is forgotten when the console ends.',
    });
  }
}

const notWatched = ({ name }: Named, { message, remedy }: ErrorInfo, hasLasted: boolean): Finding => ({
  id: 'vault-not-watched',
  severity: hasLasted ? 'error' : 'warning',
  subject: name,
  title: `This console cannot read the vault ${name}`,
  cause: message,
  remedy,
});
