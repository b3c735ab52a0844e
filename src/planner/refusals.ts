import type { Refusal, RefusalReason } from '../contract/cluster/plan.ts';
import type { GroupRule, Policy } from '../contract/cluster/policy.ts';
import { lackText } from '../contract/vm/trial.ts';
import { cpuPercent, reservedMemory } from './figures.ts';
import type { Problem } from './problem.ts';
import { standingReasons } from './rules/hostRules.ts';
import type { Placement } from './search/solve.ts';

/** The current placement of VMs during planning. Refusals are judged against it. */
export class Scene {
  readonly #problem: Problem;
  readonly #policy: Policy;
  readonly #roomMemory: Float64Array;
  readonly #roomCpu: Float64Array;
  readonly #hostOf: Placement;

  constructor(problem: Problem, policy: Policy) {
    this.#problem = problem;
    this.#policy = policy;
    this.#roomMemory = problem.roomMemory.slice();
    this.#roomCpu = problem.roomCpu.slice();
    this.#hostOf = new Int32Array(problem.vms.length).fill(-1);
  }

  place(vm: number, host: number): void {
    this.#hostOf[vm] = host;
    this.#change(vm, host, -1);
  }

  remove(vm: number): void {
    this.#change(vm, this.#hostOf[vm] ?? -1, 1);
    this.#hostOf[vm] = -1;
  }

  #change(vm: number, host: number, sign: 1 | -1): void {
    const candidate = this.#problem.vms[vm];
    if (candidate === undefined) return;
    this.#roomMemory[host] = (this.#roomMemory[host] ?? 0) + sign * candidate.memory;
    this.#roomCpu[host] = (this.#roomCpu[host] ?? 0) + sign * candidate.cpu;
  }

  hasRoom(host: number, memory: number, cpu: number): boolean {
    return memory <= (this.#roomMemory[host] ?? 0) && cpu <= (this.#roomCpu[host] ?? 0);
  }

  memoryFree(host: number): number {
    return (this.#roomMemory[host] ?? 0) + (this.#problem.thresholds[host]?.minFreeMemory ?? 0);
  }

  /** CPU units in use on a host. */
  cpuUsed(host: number): number {
    const top = (this.#problem.usedCpu[host] ?? 0) + (this.#problem.roomCpu[host] ?? 0);
    return top - (this.#roomCpu[host] ?? 0);
  }

  /** The higher of the host's memory and CPU use in percent, with the VM on it. */
  loadAfter(vm: number, host: number): number {
    const candidate = this.#problem.vms[vm];
    const planHost = this.#problem.hosts[host];
    if (candidate === undefined || planHost === undefined) return 0;
    const memory = 1 - (this.memoryFree(host) - candidate.memory) / planHost.memoryTotal;
    return Math.max(100 * memory, cpuPercent(planHost, this.cpuUsed(host) + candidate.cpu));
  }

  /**
   * Returns every reason why the host cannot take the VM in this placement. Empty if it can. For a host that
   * takes no VMs at all, this is the only reason given, because its figures may be old or missing.
   */
  reasons(vm: number, host: number): RefusalReason[] {
    const candidate = this.#problem.vms[vm];
    const planHost = this.#problem.hosts[host];
    const thresholds = this.#problem.thresholds[host];
    if (candidate === undefined || planHost === undefined || thresholds === undefined) {
      throw new RangeError(`no VM ${vm} or no host ${host} in the problem`);
    }
    if (planHost.unavailable !== undefined) return [{ kind: 'unavailable', detail: planHost.unavailable }];
    const reasons = standingReasons(candidate, planHost, this.#policy);
    reasons.push(...this.#tieReasons(vm, host), ...this.#deviceReasons(vm, host));
    if (candidate.memory > (this.#roomMemory[host] ?? 0)) {
      const freeAfter = this.memoryFree(host) - candidate.memory;
      const threshold = thresholds.minFreeMemory;
      const reserved = reservedMemory(this.#policy, planHost);
      const isDecisive = freeAfter + reserved >= threshold;
      reasons.push({ kind: 'memory', freeAfter, threshold, ...(isDecisive && { reserved }) });
    }
    if (candidate.cpu > (this.#roomCpu[host] ?? 0)) {
      const percentAfter = cpuPercent(planHost, this.cpuUsed(host) + candidate.cpu);
      reasons.push({ kind: 'cpu', percentAfter, threshold: thresholds.maxCpuPercent });
    }
    return reasons;
  }

  #deviceReasons(vm: number, host: number): RefusalReason[] {
    return this.#problem.devices.flatMap(({ type, needed, free }) => {
      const others = this.#hostOf.reduce(
        (sum, at, other) => sum + (at === host && other !== vm ? (needed[other] ?? 0) : 0),
        0,
      );
      const needs = needed[vm] ?? 0;
      return needs === 0 || needs + others <= (free[host] ?? 0)
        ? []
        : [{ kind: 'excluded' as const, detail: lackText({ type, needed: needs }) }];
    });
  }

  #tieReasons(vm: number, host: number): RefusalReason[] {
    const reasons: RefusalReason[] = [];
    for (const other of this.#problem.apart[vm] ?? []) {
      if (this.#hostOf[other] === host) {
        reasons.push({
          kind: 'keep-apart',
          rule: this.#ruleOf(vm, other, ['keep-apart', 'keep-apart-if-possible']),
          vm: this.#name(other),
        });
      }
    }
    for (const other of this.#problem.together[vm] ?? []) {
      const on = this.#problem.hosts[this.#hostOf[other] ?? -1];
      if (on === undefined || this.#hostOf[other] === host) continue;
      const rule = this.#ruleOf(vm, other, ['keep-together']);
      reasons.push({ kind: 'keep-together', rule, vm: this.#name(other), on: on.name });
    }
    return reasons;
  }

  #name(vm: number): string {
    return this.#problem.vms[vm]?.vm.name ?? '';
  }

  #ruleOf(vm: number, other: number, kinds: readonly GroupRule['kind'][]): string {
    const uuids = [vm, other].map((index) => this.#problem.vms[index]?.vm.uuid ?? '');
    const holds = this.#policy.rules.groups.find(
      (group) => kinds.includes(group.kind) && uuids.every((uuid) => group.vms.includes(uuid)),
    );
    return holds?.name ?? '';
  }

  /** Returns the refusals of all hosts for a VM that is not placed. */
  refusals(vm: number): Refusal[] {
    return this.#problem.hosts.map((host, index) => ({ host: host.name, reasons: this.reasons(vm, index) }));
  }
}
