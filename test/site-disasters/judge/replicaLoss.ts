import { closeSync, openSync, readFileSync, writeSync } from 'node:fs';
import { noteWrite } from '../../../src/embedded/world/bitmaps.ts';
import { replicaImages } from './replicaImages.ts';
import type { Scene } from './scene.ts';
import { isEsxi } from './scene.ts';
import type { Verdict } from './verdict.ts';

export const lossLimitS = 120;
export const esxiLossLimitS = 480;
/** Minime adds 2 s to a loss for the clocks, and rounds it up. */
const clocksMs = 3000;

/** Each write also leaves its number in one of three other blocks, so that a disk of two moments shows. */
const blockOf = (state: number): number => 1 + (state % 3);
const markAt = (block: number): number => block * 65_536 + 8192;

/** What the failovers of a replicated VM have truly lost, against what Minime says. */
export class ReplicaLoss {
  /** By an admin, beyond the limit. */
  acceptedS = 0;
  /** True while the admin wants a replica. */
  isWished = false;
  /** True from an admin's order to start the replica although its host lives, until the guest writes again. */
  isHandedOver = false;
  /** The host that the admin has chosen for it. */
  peer: string | undefined;
  /** When something last happened after which the replica is made anew or compared, and cannot start meanwhile. */
  #upsetAt = Number.NEGATIVE_INFINITY;
  #wasCutOffAtStart = false;
  #hasGoneDown = (): boolean => false;
  readonly #vm: { uuid: string; name: string };
  readonly #scene: Scene;
  readonly #verdict: Verdict;
  /** `at`: in Unix milliseconds. */
  readonly #losses: { host: string; at: number; lostS: number }[] = [];
  readonly #writtenAt = new Map<number, number>();
  readonly #writtenBehindItsBack = new Set<number>();

  constructor(vm: { uuid: string; name: string }, scene: Scene, verdict: Verdict) {
    this.#vm = vm;
    this.#scene = scene;
    this.#verdict = verdict;
  }

  /** Its host has gone down since its last write, or is fenced. */
  get isCutOff(): boolean {
    return this.isHandedOver || this.#wasCutOffAtStart || this.#hasGoneDown();
  }

  /** `forMs` is the time after which the next whole state can be there. */
  upset(forMs = 0): void {
    this.#upsetAt = Math.max(this.#upsetAt, this.#scene.now + forMs);
  }

  /** The hosts whose disks hold a replica that must start. `own` are the VM's states, the present one first. */
  hostsWithinLimit(
    own: readonly number[],
    home: string,
    limitS: number = isEsxi(home) ? esxiLossLimitS : lossLimitS,
  ): string[] {
    if (!this.isWished) return [];
    const fencedAt = this.#scene.fencedAt(home);
    return replicaImages(this.#scene, this.#vm.uuid, this.peer)
      .filter(({ data }) => {
        const state = data.at(-1) ?? 0;
        const at = this.#writtenAt.get(state) ?? 0;
        return own.includes(state) && at > this.#upsetAt && fencedAt - at <= limitS * 1000 - clocksMs;
      })
      .map(({ host }) => host)
      .filter((host) => !this.#scene.lacksDataDisk(host));
  }

  /** A start is judged when it ends. A fenced host may have joined again by then. */
  beginsStart(): void {
    this.#wasCutOffAtStart = this.#hasGoneDown();
  }

  /** `data`: of the disk, after a write. `before`: the state that the VM had. */
  wrote(host: string, data: readonly number[], before: number): void {
    const { cluster, esxi } = this.#scene.site;
    this.#wasCutOffAtStart = false;
    this.isHandedOver = false;
    this.#writtenAt.set(data.at(-1) ?? 0, this.#scene.now);
    if (this.#scene.mistakenForOff.has(host)) this.#writtenBehindItsBack.add(data.at(-1) ?? 0);
    if (isEsxi(host)) {
      const { life } = esxi.host(host);
      // The admin's word stands in for a fencing. The loss is still held against the limit and the record.
      this.#hasGoneDown = () => esxi.host(host).life !== life || this.#scene.mistakenForOff.has(host);
      return;
    }
    const { boot } = cluster.host(host);
    const guest = boot?.instances.get(this.#vm.uuid)?.guest;
    if (boot === undefined || guest === undefined) return;
    const [state = 0, path] = [data.at(-1), cluster.at(guest.disk, guest.localTo)];
    const bytes = readFileSync(path);
    if ((data.at(-2) ?? 0) !== before)
      this.#verdict.fail('writes-lost', 'while it runs', `It lacks write ${before} on ${host}.`);
    for (const block of this.#scene.traits.has('esxi') ? [] : [1, 2, 3]) {
      // What a copy wrote while it was a stray has left no mark.
      const last = data.slice(0, -1).findLast((each) => blockOf(each) === block && this.#writtenAt.has(each));
      if (last !== undefined && bytes.readUInt32BE(markAt(block)) !== last)
        this.#verdict.fail(
          'writes-lost',
          'two moments',
          `Block ${block} on ${host} is not of write ${last}.`,
        );
    }
    const file = openSync(path, 'r+');
    writeSync(file, bytes, 0, bytes.writeUInt32BE(state), markAt(blockOf(state)));
    closeSync(file);
    noteWrite(guest, blockOf(state));
    // A host that has outlived its fencing can send nothing more. Its VM fails over once it has ended there.
    this.#hasGoneDown = () => boot.life.over || cluster.engine.wasFencedSince(host, boot.at);
  }

  /** Minime offers an earlier state. The guest must have had it, and what it wrote since must lie within `saidS`. */
  isOffered(state: number, saidS: number): void {
    if (state !== 0 && !this.#writtenAt.has(state) && !this.#scene.traits.has('careless'))
      this.#verdict.fail(
        'writes-lost',
        'a state that the guest never had',
        `Write ${state} is not one of the VM.`,
      );
    const times = [...this.#writtenAt].flatMap(([each, at]) =>
      each > state && at > this.#upsetAt ? at : [],
    );
    if ((Math.max(...times) - Math.min(...times)) / 1000 > saidS)
      this.#verdict.fail('writes-lost', 'more than was offered', `Write ${state} is older than ${saidS} s.`);
  }

  /** It has started without these writes, the latest first. */
  lost(host: string, writes: readonly number[]): void {
    // Minime counts the loss until the admin says that the host is off. What the guest writes later, nobody can know.
    const known = writes.filter((state) => !this.#writtenBehindItsBack.has(state));
    if (known.length < writes.length) this.#verdict.excused.add('admin-was-wrong');
    if (known.length === 0) return;
    const times = known.map((state) => this.#writtenAt.get(state) ?? 0);
    const lostS = (Math.max(...times) - Math.min(...times)) / 1000;
    if (lostS > Math.max(this.#scene.traits.has('esxi') ? esxiLossLimitS : lossLimitS, this.acceptedS))
      this.#verdict.fail('writes-lost', 'beyond the limit', `It has lost ${lostS} s on ${host}.`);
    this.#losses.push({ host, lostS, at: this.#scene.site.clock.now() });
  }

  /** Each loss is in the record of its failover, or else in the history, and never as less than it was. */
  async checkRecords(): Promise<void> {
    const { site, online, members } = this.#scene;
    const said: { host: string | undefined; at: number; lostS: number }[] = [];
    for (const on of this.#losses.length === 0 ? [] : online) {
      const history = (await site.order(on, 'status', {}).catch(() => undefined))?.sections.history;
      for (const { host, at, text } of history?.events ?? []) {
        const [, count, unit] =
          new RegExp(`^${this.#vm.name} continues .* up to (\\d+) (\\w+)`).exec(text) ?? [];
        if (unit !== undefined) said.push({ host, at, lostS: Number(count) * (unit === 's' ? 1 : 60) });
      }
      for (const { id } of history?.failovers ?? []) {
        const found = await site.order(on, 'failover.get', { id }).catch(() => undefined);
        for (const { host, endedAt: at = 0, lostS } of found?.record.vms.find(
          ({ uuid }) => uuid === this.#vm.uuid,
        )?.attempts ?? [])
          if (lostS !== undefined) said.push({ host, at, lostS });
      }
    }
    for (const { host, at, lostS } of this.#losses.filter(
      (each) => isEsxi(each.host) || members.includes(each.host),
    )) {
      const claim = said
        .filter((each) => each.host === host)
        .sort((one, other) => Math.abs(one.at - at) - Math.abs(other.at - at))[0];
      if (claim === undefined || claim.lostS < lostS)
        this.#verdict.fail(
          'writes-lost',
          claim === undefined ? 'in silence' : 'more than was said',
          `It has lost ${lostS} s on ${host}, not ${claim?.lostS}.`,
        );
    }
  }
}
