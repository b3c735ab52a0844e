import { existsSync } from 'node:fs';
import type { BackupTask } from '../../../src/contract/backups/backupStatus.ts';
import type { UpdateRun } from '../../../src/contract/cluster/update.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { type Finding, inSentences } from '../../../src/contract/finding.ts';
import { isOfFamily } from '../../../src/contract/findingIds.ts';
import type {
  HostCallName,
  HostCallParams,
  HostCallResult,
} from '../../../src/contract/host-api/hostProtocol.ts';
import type { KvmMove } from '../../../src/contract/host-api/kvmMove.ts';
import { currentRun } from '../../../src/host/actions/update/calls.ts';
import { type SectionReaders, sectionReaders } from '../../../src/host/api/sectionReaders.ts';
import { isEsxi, type Scene } from './scene.ts';

/** Mails that leave the admin believing that nothing is down, or that are about something else. */
const noAlarm =
  /takes over|continues the failover|(are|is) running( again)?\.$|backed up|backups? of|has an outdated copy/i;

/** These name a VM that runs just as well. */
const isAboutSomethingElse = ({ id }: Finding): boolean =>
  id === 'copy-outdated' ||
  isOfFamily(
    id,
    'backup',
    'vms-not-backed-up',
    'vms-unprotected',
    'vms-untried',
    'vmware-no-point',
    'vmware-vm-untracked',
  );

export const refusal = (message: string): MinimeError => new MinimeError({ kind: 'conflict', message });

/** The admin at the console: makes calls, and knows only what hosts show. */
export class Admin {
  moves: readonly KvmMove[] = [];
  /** As of the last `readProblems`. */
  problems: readonly Finding[] = [];
  /** Errors of orders which say that a VM is not running. */
  readonly errors: { at: number; text: string }[] = [];
  readonly #scene: Scene;
  readonly #readers = new Map<string, SectionReaders>();
  #keepers: string[] = [];
  #waiting: (() => void)[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** The host that the console asks about the whole cluster, and about VMware. */
  get keeper(): string | undefined {
    const quorate = this.#scene.online.filter((host) => this.#scene.hasQuorum(host));
    return quorate.find((host) => this.#keepers.includes(host)) ?? quorate[0];
  }

  async call<K extends HostCallName>(
    host: string | undefined,
    name: K,
    params: HostCallParams<K>,
  ): Promise<HostCallResult<K>> {
    if (host === undefined) throw refusal('No host has quorum.');
    return await this.#scene.site.call(host, name, params);
  }

  /** True while the admin waits for the next look in order to go on, as after a call that has failed. */
  get awaitsLook(): boolean {
    return this.#waiting.length > 0;
  }

  /** Repeats a call at each look, until it is accepted. */
  insist(call: () => Promise<unknown>): void {
    call().catch(async () => {
      await this.nextLook();
      this.insist(call);
    });
  }

  moveOf(vm: string): KvmMove | undefined {
    return this.moves.find(({ name }) => name === vm);
  }

  /** Undefined while the host does not answer. */
  async tasksOn(host: string): Promise<BackupTask[] | undefined> {
    return (await this.#read(host, (readers) => readers.backups()))?.tasks;
  }

  /** The last update of all hosts. Undefined if there was none, or while the host does not answer. */
  async updateOn(host: string | undefined): Promise<UpdateRun | undefined> {
    if (host === undefined) return undefined;
    return (await this.#read(host, () => currentRun(this.#scene.site.host(host)))) ?? undefined;
  }

  /** Resolves when the admin has next looked at the console. */
  nextLook(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  async look(): Promise<void> {
    const { online, traits } = this.#scene;
    const waiting = this.#waiting;
    this.#waiting = [];
    if (traits.has('esxi')) {
      const sections = await Promise.all(online.map((host) => this.#read(host, (each) => each.vmware())));
      this.#keepers = online.filter((_, index) => sections[index]?.keeper !== undefined);
      this.moves = sections[online.indexOf(this.keeper ?? '')]?.moves ?? this.moves;
    }
    for (const resolve of waiting) resolve();
  }

  async readProblems(): Promise<void> {
    const all = await this.#scene.site.problems();
    this.problems = all.filter(({ severity }) => severity === 'error' || severity === 'warning');
  }

  /** A problem that names the VM now, or a mail or an error that has done so since then. */
  messageAbout(vm: string, since: number, topic = /./): string | undefined {
    const mails = this.#scene.site.letters.filter(({ at, subject }) => at >= since && !noAlarm.test(subject));
    return [
      ...this.problems
        .filter((problem) => !isAboutSomethingElse(problem))
        .map((one) => `${one.id}: ${inSentences(one)} ${one.down?.map(({ name }) => name).join(' ') ?? ''}`),
      ...mails.map(({ subject, text }) => `mail: ${subject} ${text}`),
      ...this.errors.filter(({ at }) => at >= since).map(({ text }) => `error: ${text}`),
    ].find((text) => new RegExp(`\\s${vm}\\b(?!-)`).test(text) && topic.test(text));
  }

  /**
   * An all-clear that ends the alarm in which a mail has called the VM down. If `home` is still to start the VM, an
   * all-clear about that host counts too.
   */
  allClearAbout(vm: string, home: string, since: number, isOwed: boolean): string | undefined {
    const letters = this.#scene.site.letters.filter(({ at }) => at >= since);
    const alarm = letters.find(
      ({ text }) => text.includes(`\n${vm} is down.`) || text.includes(` ${vm} (${home})`),
    );
    if (alarm === undefined) return undefined;
    const [, first, reporter] = /The failover of (\w+)|(\w+) has no quorum/.exec(alarm.subject) ?? [];
    // One failover may be for two hosts.
    const failed = alarm.subject.includes(`of ${first} and ${home} `) ? home : first;
    const hosts = [failed ?? reporter, ...(isOwed ? [home] : [])];
    /** The hosts that have raised an alarm of their own since, in which the VM was not named. */
    const laterAlarms = new Set<string | undefined>();
    const outsideAt = this.#scene.outsideAt.get(home) ?? 0;
    for (const { at, subject, text } of letters.slice(letters.indexOf(alarm))) {
      // The alarm has ended with the removal of its host. Once that is added again, it has alarms of its own.
      if (alarm.at < outsideAt && outsideAt < at) return undefined;
      const withoutQuorum = /(\w+) has no quorum/.exec(subject)?.[1];
      if (withoutQuorum !== undefined && !text.includes(` ${vm} (`)) laterAlarms.add(withoutQuorum);
      // This mail has ended the alarm, and has said that the VM does not run.
      if (!isOwed && subject.includes('no more VMs') && text.includes(` ${vm}`)) return undefined;
      const about = /All VMs (?:of (\w+) .*)?are running again|(\w+) is back, and its VMs/.exec(subject);
      // A host also says that it is back after an alarm of its own, which is not about a VM that nobody waits for.
      // A failover of KVM raises no alarm for a VM that it does not try again, so any all-clear is for another one.
      const mayEndOther = about?.[2] !== undefined || (failed !== undefined && !isEsxi(failed));
      if (!isOwed && mayEndOther && !alarm.text.includes('keeps trying')) continue;
      if (!isOwed && laterAlarms.has(about?.[2])) continue;
      if (about !== null && hosts.includes(about[1] ?? about[2] ?? home)) return subject;
    }
    return undefined;
  }

  /** A mail which says that storage has failed on a host to whose data disk nothing was done. */
  falseDiskAlarm(): string | undefined {
    const { site, troubledDataDisks } = this.#scene;
    return site.letters.find(({ subject, text }) => {
      const host = /The storage of .* on (\w+) has failed/.exec(subject)?.[1];
      if (host === undefined || troubledDataDisks.has(host)) return false;
      // A restored VM may name an added disk that its restore point has left out. That disk is truly missing.
      const added = /cannot find its disk (\S+-more)/.exec(text)?.[1];
      return added === undefined || existsSync(site.cluster.at(added, host));
    })?.subject;
  }

  /** True if no host has quorum, a mail has said so, and the admin has read the problems, which may name VMs. */
  get knowsOfNoQuorum(): boolean {
    return (
      this.keeper === undefined &&
      this.problems.length > 0 &&
      this.#scene.site.mails.some((subject) => /has no quorum|engine of \w+ does not run/.test(subject))
    );
  }

  async #read<T>(host: string, read: (readers: SectionReaders) => Promise<T>): Promise<T | undefined> {
    const { site } = this.#scene;
    const { boot } = site.cluster.host(host);
    if (boot?.booted !== true) return undefined;
    // A program reads its configuration once.
    const key = [boot.id, ...site.members].join();
    const readers = this.#readers.get(key) ?? sectionReaders(site.host(host));
    this.#readers.set(key, readers);
    return await Promise.race([read(readers).catch(() => undefined), boot.ended.then(() => undefined)]);
  }
}
