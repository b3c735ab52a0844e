import { newVoter, tally } from '../../../src/embedded/engine/membership.ts';
import { VirtualClock } from '../../../src/embedded/testing/virtualClock.ts';
import type { Life } from '../../../src/embedded/world/life.ts';
import type { Dice } from '../../site-disasters/case/dice.ts';
import { Boot, Machine } from './machine.ts';

/** Corosync reports the loss of a host after this time. */
export const detectionMs = 3000;

/** The machines of one case, with their power and the membership that Corosync gives them. */
export class World {
  readonly clock = new VirtualClock();
  readonly dice: Dice;
  /** False if the quorum disks lie on shared storage, so that only the record of copies is tested. */
  readonly sharesNothing: boolean;
  readonly log: string[] = [];
  /** The machines that belong to the cluster. */
  machines: Machine[] = [];
  /** True once a host has joined or left. */
  wasResized = false;
  /** The share of calls that are lost, late or repeated. */
  badCalls = 0;
  /** The documents of the CIB. */
  readonly documents = new Map<string, string>();
  /** The boot that has last mounted the quorum disk of each home. */
  readonly holders = new Map<string, Boot>();
  /** Is called with each member when another has asked it a question through the CIB. */
  onQuestion: (boot: Boot) => void = () => undefined;
  #machines = 0;
  #boots = 0;

  constructor(dice: Dice, sharesNothing: boolean) {
    this.dice = dice;
    this.sharesNothing = sharesNothing;
  }

  note(text: string): void {
    this.log.push(`${(this.clock.elapsed() / 1000).toFixed(3).padStart(8)} ${text}`);
  }

  get names(): string[] {
    return this.machines.map(({ name }) => name);
  }

  get boots(): Boot[] {
    return this.machines.flatMap(({ boot }) => boot ?? []);
  }

  /** Adds a machine that is off and has an empty system disk. */
  add(): Machine {
    const machine = new Machine(`n${++this.#machines}`);
    this.machines.push(machine);
    return machine;
  }

  /** Boots a machine, which is alone until the next `agree`. */
  powerOn(machine: Machine): Boot {
    machine.boot = new Boot(machine, `${machine.name}-${++this.#boots}`);
    this.note(`${machine.name} boots`);
    return machine.boot;
  }

  /**
   * True for one of two hosts with shared storage whose partner may soon stop waiting for its answer. By
   * design, that partner would then go on alone with what it has.
   */
  #mustNotCrash(machine: Machine): boolean {
    if (this.sharesNothing || this.machines.length !== 2) return false;
    const partner = this.boots.find((boot) => boot.machine !== machine);
    return partner?.hasBeenCurrent === false && this.clock.elapsed() - partner.membersSince > 30_000;
  }

  crash(machine: Machine): void {
    if (this.#mustNotCrash(machine)) return;
    this.note(`${machine.name} crashes`);
    machine.boot?.life.end();
    machine.boot = undefined;
    this.agreeIn(detectionMs);
  }

  /** Counts a write or call of a program, and carries out a crash that is due. True if it lives on. */
  survivesStep(boot: Boot, life: Life): boolean {
    const { doom } = boot;
    if (life.over || doom === undefined || doom.steps-- > 0) return !life.over;
    boot.doom = undefined;
    if (doom.ends === 'machine') this.crash(boot.machine);
    else {
      this.note(`a program on ${boot.machine.name} is killed`);
      life.end();
    }
    return !life.over;
  }

  agreeIn(ms: number): void {
    this.clock.after(ms, () => this.agree());
  }

  /** Gives all hosts their new membership at the same moment, as Corosync's virtual synchrony does. */
  agree(): void {
    for (const boot of this.boots) {
      const side = this.boots.filter(({ machine }) => machine.isSplitOff === boot.machine.isSplitOff);
      const members = side.map(({ machine }) => machine.name);
      if (members.join() !== boot.members.join()) {
        this.note(`${boot.machine.name} sees ${members.join(' ')}`);
        boot.membersSince = this.clock.elapsed();
      }
      boot.members = members;
      boot.sawAll ||= members.length === this.machines.length;
    }
  }

  hasQuorum(boot: Boot): boolean {
    return !boot.life.over && hasQuorum(boot.members.length, this.machines.length, boot.sawAll);
  }
}

/** `sawAll`: the side has seen all hosts together since they booted. */
const hasQuorum = (members: number, hosts: number, sawAll: boolean): boolean =>
  tally(
    Array.from({ length: members }, () => ({ ...newVoter(), waits: !sawAll })),
    hosts,
    undefined,
  ).isQuorate;
