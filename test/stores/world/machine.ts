import { WallClock } from '../../../src/embedded/time/wallClock.ts';
import { Life } from '../../../src/embedded/world/life.ts';
import { Locks } from '../../../src/embedded/world/locks.ts';

/** A machine keeps its system disk and its clock while it is off. */
export class Machine {
  readonly name: string;
  readonly wallClock = new WallClock();
  boot: Boot | undefined;
  /** True while its system disk refuses writes. */
  isFull = false;
  /** True while it is on the far side of a split network. */
  isSplitOff = false;
  /** True while no other host can call it, although Corosync reaches it. */
  isDeaf = false;

  constructor(name: string) {
    this.name = name;
  }
}

/** A boot has all that a machine loses when it crashes. */
export class Boot {
  readonly machine: Machine;
  readonly id: string;
  readonly life = new Life();
  readonly locks = new Locks();
  /** The homes whose quorum disks are mounted here. */
  readonly mounts = new Set<string>();
  /** The members as Corosync last reported them here. */
  members: readonly string[];
  /** When the members last changed, by `clock.elapsed`. */
  membersSince = 0;
  /** True once its agent has found this host to be current. */
  hasBeenCurrent = false;
  /** True once this boot has seen all hosts, which `wait_for_all` demands. */
  sawAll = false;
  /** A crash that comes after so many more writes or calls, and ends the machine or only the caller. */
  doom: { steps: number; ends: 'machine' | 'program' } | undefined;

  constructor(machine: Machine, id: string) {
    this.machine = machine;
    this.id = id;
    this.members = [machine.name];
  }
}
