import { MinimeError } from '../../contract/errors.ts';
import type { ResourceFailure } from '../../host/ports/clusterEngine.ts';
import type { WorldClock } from '../time/worldClock.ts';
import type { Boot } from '../world/boot.ts';

/**
 * The resources of a group, as operated by their resource agents. All calls reject with the reason if they
 * fail.
 */
export interface Resources {
  mount(boot: Boot, home: string): Promise<void>;
  check(boot: Boot, home: string): Promise<void>;
  startAgent(boot: Boot, home: string): Promise<void>;
  /** Waits until everything that the agent started has ended. */
  stopAgent(boot: Boot, home: string): Promise<void>;
  unmount(boot: Boot, home: string): Promise<void>;
}

export interface GroupsOptions {
  clock: WorldClock;
  homes: readonly string[];
  resources: Resources;
  /** Hosts that may run groups, in order of preference after the home host. Empty without quorum. */
  candidates: () => readonly Boot[];
  /** True if a host may still hold this group, because its fate is unknown. */
  inDoubt: (holder: Boot | undefined) => boolean;
  hasQuorum: (boot: Boot) => boolean;
  /** False if the engine leaves all groups as they are. */
  managed: () => boolean;
  tell: (text: string) => void;
  onChange: () => void;
}

interface Group {
  home: string;
  /** The host that has the group, or had it last, as far as the side with quorum knows. */
  on: Boot | undefined;
  state: 'stopped' | 'starting' | 'started' | 'stopping';
  /** True if stopping it failed: then no host may start it. */
  blocked: boolean;
  /** Hosts on which it recently failed to start. */
  refusedBy: Set<Boot>;
  /** True if its target role is Stopped. */
  withdrawn?: boolean;
  busy: boolean;
}

const monitorEveryMs = 15_000;

/**
 * `failure-timeout` of the groups that deployment creates: after this time a host that failed to start a
 * group is tried again.
 */
const failureTimeoutMs = 120_000;

const diskOf = (home: string): string => `quorum-disk-${home}`;

function reasonOf(error: unknown): string {
  if (!(error instanceof MinimeError)) return (error as Error).message;
  const { message, cause } = error.info;
  return cause === undefined ? message : `${message} ${cause}`;
}

/**
 * One group per host, consisting of quorum disk and agent. Exactly one host runs each group: its home host if
 * possible, otherwise the one that has it, otherwise the first that can. Deployment configures Pacemaker so
 * that a group does not move only because a more preferred host is back (`STICKINESS`).
 */
export class Groups {
  readonly #options: GroupsOptions;
  readonly #groups: Group[] = [];
  readonly failures: ResourceFailure[] = [];

  constructor(options: GroupsOptions) {
    this.#options = options;
    for (const home of options.homes) this.add(home);
  }

  /** Takes effect at the next `settle`. */
  add(home: string): void {
    const known = this.#groups.find((group) => group.home === home);
    if (known !== undefined) known.withdrawn = false;
    else
      this.#groups.push({
        home,
        on: undefined,
        state: 'stopped',
        blocked: false,
        refusedBy: new Set(),
        busy: false,
      });
  }

  /** Stops a group, and starts it nowhere. */
  withdraw(home: string): void {
    for (const group of this.#groups) if (group.home === home) group.withdrawn = true;
    this.settle();
  }

  remove(home: string): void {
    const group = this.#groups.find((each) => each.home === home);
    if (group === undefined) return;
    group.withdrawn = true;
    this.#gone(group);
    this.#forgetFailures(group);
    this.#groups.splice(this.#groups.indexOf(group), 1);
  }

  /** The host on which the group is started or starting. */
  placement(home: string): Pick<Group, 'on' | 'state'> | undefined {
    return this.#groups.find((group) => group.home === home);
  }

  holds(boot: Boot): boolean {
    return this.#groups.some(({ on, state }) => on === boot && state !== 'stopped');
  }

  /** Moves every group to where it belongs. Must be called whenever that may have changed. */
  settle(): void {
    for (const group of this.#groups) void this.#settle(group);
  }

  /**
   * An admin has fixed what kept groups from starting or stopping. Failed stops are tried again: with their
   * failures, the engine forgets why it left these groups alone.
   */
  cleanUp(): void {
    this.failures.length = 0;
    for (const group of this.#groups) {
      group.refusedBy.clear();
      group.blocked = false;
    }
    this.settle();
  }

  /**
   * Tries all hosts again that failed to mount this quorum disk. Like `crm_resource --cleanup`, this forgets a
   * failed stop too, and Pacemaker blocks a group only for as long as it remembers one.
   */
  retryStart(resource: string): void {
    const group = this.#groups.find(({ home }) => resource === diskOf(home));
    if (group === undefined) return;
    group.refusedBy.clear();
    group.blocked = false;
    this.#forgetFailures(group);
    this.settle();
  }

  /** Marks a group as stopped after its stop had failed. */
  finishStop(resource: string): void {
    const group = this.#groups.find(({ home }) => resource === diskOf(home));
    if (group?.blocked !== true) return;
    this.#unblock(group);
    group.state = 'stopped';
    this.#options.tell(`quorum disk of ${group.home} is released by ${group.on?.host ?? 'its host'}`);
    this.settle();
  }

  /** Stops all groups of a host, whether or not another host can take them. */
  async release(boot: Boot): Promise<void> {
    for (const group of this.#groups) {
      if (group.on === boot && group.state === 'started') await this.#stop(group, 'the engine stops');
    }
  }

  async #settle(group: Group): Promise<void> {
    if (group.busy) return;
    group.busy = true;
    try {
      for (let step = this.#nextStep(group); step !== undefined; step = this.#nextStep(group)) {
        this.#options.onChange();
        const done = step();
        // If the host dies, its step never finishes.
        await Promise.race([done, ...(group.on === undefined ? [] : [group.on.ended])]);
        this.#options.onChange();
      }
    } finally {
      group.busy = false;
    }
  }

  #nextStep(group: Group): (() => Promise<void>) | undefined {
    const { candidates, inDoubt, hasQuorum, managed } = this.#options;
    if (!managed()) return undefined;
    const { home, on } = group;
    const apart = on !== undefined && !on.life.over && !hasQuorum(on);
    // A host without quorum stops its groups by itself. The others do not see that: for them it holds the
    // group until it is fenced.
    if (apart && group.state === 'started') return () => this.#stop(group, 'no quorum');
    if (inDoubt(on)) return undefined;
    if (on !== undefined && (on.life.over || group.state === 'stopped')) this.#gone(group);
    if (group.blocked) return undefined;
    if (group.state === 'stopping') return () => this.#stop(group, 'its stop was tried again');
    const able = candidates().filter((boot) => group.withdrawn !== true && !group.refusedBy.has(boot));
    const wanted =
      able.find(({ host }) => host === home) ?? able.find((boot) => boot === group.on) ?? able[0];
    if (group.on === undefined) return wanted === undefined ? undefined : () => this.#start(group, wanted);
    return wanted === group.on || candidates().length === 0 ? undefined : () => this.#stop(group, 'it moves');
  }

  async #start(group: Group, boot: Boot): Promise<void> {
    const { resources, tell } = this.#options;
    const { home } = group;
    group.on = boot;
    group.state = 'starting';
    try {
      await this.#unlessOver(boot, resources.mount(boot, home));
      tell(`quorum disk of ${home} mounted on ${boot.host}`);
    } catch (error) {
      this.#refused(group, boot, error);
      // The engine stops a resource that did not start. The disk may be mounted, and no longer answer.
      if (await this.#unmount(group, boot)) this.#gone(group);
      return;
    }
    await this.#unlessOver(boot, resources.startAgent(boot, home));
    group.state = 'started';
    this.#monitor(group, boot);
  }

  async #stop(group: Group, why: string): Promise<void> {
    const { resources, tell } = this.#options;
    const { home, on } = group;
    if (on === undefined) return;
    group.state = 'stopping';
    await this.#unlessOver(on, resources.stopAgent(on, home));
    if (!(await this.#unmount(group, on))) return;
    tell(`quorum disk of ${home} unmounted from ${on.host}: ${why}`);
    group.state = 'stopped';
  }

  /** False if that failed. Then the engine leaves the group alone. */
  async #unmount(group: Group, boot: Boot): Promise<boolean> {
    const { resources, tell } = this.#options;
    const { home } = group;
    try {
      await this.#unlessOver(boot, resources.unmount(boot, home));
      return true;
    } catch (error) {
      const reason = reasonOf(error);
      tell(`quorum disk of ${home} not unmounted from ${boot.host}: ${reason}`);
      this.failures.push({ resource: diskOf(home), operation: 'stop', node: boot.host, reason });
      group.state = 'stopping';
      group.blocked = true;
      return false;
    }
  }

  /** With the failures, hosts also forget that they have to unmount this disk. */
  #unblock(group: Group): void {
    if (!group.blocked) return;
    group.blocked = false;
    this.#forgetFailures(group);
  }

  #forgetFailures({ home }: Group): void {
    const others = this.failures.filter(({ resource }) => resource !== diskOf(home));
    this.failures.splice(0, this.failures.length, ...others);
  }

  #gone(group: Group): void {
    this.#unblock(group);
    group.on = undefined;
    group.state = 'stopped';
  }

  #refused(group: Group, boot: Boot, error: unknown): void {
    const reason = reasonOf(error);
    this.#options.tell(`quorum disk of ${group.home} not mounted on ${boot.host}: ${reason}`);
    this.failures.push({ resource: diskOf(group.home), operation: 'start', node: boot.host, reason });
    group.refusedBy.add(boot);
    this.#options.clock.after(failureTimeoutMs, () => {
      if (group.refusedBy.delete(boot)) this.settle();
    });
  }

  #monitor(group: Group, boot: Boot): void {
    const { clock, resources, tell, managed } = this.#options;
    const isStill = (): boolean => group.on === boot && group.state === 'started' && !boot.life.over;
    const look = async (): Promise<void> => {
      if (!isStill()) return;
      try {
        if (managed()) await resources.check(boot, group.home);
        clock.after(monitorEveryMs, () => void look());
      } catch (error) {
        if (!isStill()) return;
        const message = reasonOf(error);
        tell(`quorum disk of ${group.home} fails on ${boot.host}: ${message}`);
        this.failures.push({
          resource: diskOf(group.home),
          operation: 'monitor',
          node: boot.host,
          reason: message,
        });
        if (group.busy) return;
        group.busy = true;
        await Promise.race([this.#stop(group, 'it failed'), boot.ended]);
        group.busy = false;
        void this.#settle(group);
      }
    };
    clock.after(monitorEveryMs, () => void look());
  }

  #unlessOver<T>(boot: Boot, promise: Promise<T>): Promise<T> {
    return boot.life.receive(promise);
  }
}
