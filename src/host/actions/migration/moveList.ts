import { isActive } from '../../../contract/vm/vm.ts';
import type { MoveRequest, VmRequest } from '../../cluster/run-files/moveRequests.ts';
import type { Moves, MovingVm } from '../../cluster/run-files/moves.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import type { Candidate } from './decide.ts';

/** A VM that has to move, and its progress. */
export interface Move extends Candidate {
  excluded: { host: string; reason: string }[];
  state: MovingVm['state'];
  goesTo?: string;
  /** The host that the VM belongs to, if that is not this one. */
  home?: string | undefined;
  percent?: number;
  reason?: string;
  sharedDisks: boolean;
  laterTries: number;
  /** When it was requested by itself. */
  askedAt?: number;
  /** Set if that request was cancelled. */
  withdrawn?: true;
  /** Earliest time of the next try, by `clock.elapsed`. */
  notBefore: number;
}

/** What the list needs to know of the VMs that run here. */
export interface VmsHere {
  vms: readonly VmRecord[];
  candidateOf(vm: VmRecord): Omit<Candidate, 'to' | 'chosen'>;
  sharedDisks(vm: VmRecord): boolean;
  runsHere(uuid: string): boolean;
  /** The other host that runs the VM. Undefined if none is known to. */
  runnerOf(uuid: string): string | undefined;
}

const laterMs = 15_000;
/** A busy VM may take long to arrive. A migration that hangs never ends. */
const arrivalMs = 30 * 60_000;

const isArriving = ({ vms }: VmsHere, uuid: string): boolean =>
  vms.some((vm) => vm.uuid === uuid && vm.incoming === true);

/** Everything that this run has to move and has moved. */
export class MoveList {
  readonly #moves = new Map<string, Move>();
  #requests: MoveRequest[] = [];
  /** Since when the moves have waited for a VM to arrive here, by uuid and `clock.elapsed`. */
  readonly #awaited = new Map<string, number>();
  readonly #startedAt: number;
  #endedAt: number | undefined;

  constructor(now: number) {
    this.#startedAt = now;
  }

  /**
   * Adds the requests made since the last call. For `evacuate`, a VM that has moved or stays is not tried
   * again.
   */
  take(requests: readonly MoveRequest[], here: VmsHere): void {
    for (const request of requests) {
      if (request.kind === 'vm' && isArriving(here, request.uuid)) continue;
      const known = this.#requests.some((one) => JSON.stringify(one) === JSON.stringify(request));
      if (!known) this.#requests.push(request);
      if (request.kind === 'evacuate') for (const vm of here.vms) this.#take(vm, here);
      else if (!known) this.#takeOne(request, here);
    }
  }

  #take(vm: VmRecord, here: VmsHere, request?: VmRequest): void {
    if (this.#moves.has(vm.uuid) || !isActive(vm.state) || vm.incoming === true) return;
    this.#add(vm, here, request);
  }

  #add(vm: VmRecord, here: VmsHere, request?: VmRequest): Move {
    const candidate = here.candidateOf(vm);
    const move: Move = {
      ...candidate,
      excluded: [...candidate.excluded],
      state: 'waiting',
      sharedDisks: here.sharedDisks(vm),
      laterTries: 0,
      notBefore: 0,
      ...(request === undefined ? {} : { to: request.to }),
      ...(request?.reason === 'migration' ? { chosen: true } : {}),
      ...(request?.at === undefined ? {} : { askedAt: request.at }),
    };
    this.#moves.set(vm.uuid, move);
    return move;
  }

  #takeOne(request: VmRequest, here: VmsHere): void {
    const before = this.#moves.get(request.uuid);
    // A repeated request starts a new try, unless the VM is already moving.
    if (before !== undefined && before.state !== 'moving') this.#moves.delete(request.uuid);
    const vm = here.vms.find(({ uuid }) => uuid === request.uuid);
    if (vm !== undefined) this.#take(vm, here, request);
  }

  /**
   * True if a VM that has to leave is still on its way here. If none has arrived in time, they count as VMs that
   * stay: otherwise the moves, and whoever waits for them, would never end. `now`: by `clock.elapsed`.
   */
  awaits(requests: readonly MoveRequest[], here: VmsHere, now: number): boolean {
    const isAsked = ({ uuid }: VmRecord): boolean =>
      requests.some((request) => request.kind === 'evacuate' || request.uuid === uuid);
    const arriving = here.vms.filter((vm) => vm.incoming === true && isAsked(vm));
    for (const { uuid } of arriving) if (!this.#awaited.has(uuid)) this.#awaited.set(uuid, now);
    if (arriving.some(({ uuid }) => now - (this.#awaited.get(uuid) ?? now) < arrivalMs)) return true;
    for (const vm of arriving) {
      const request = requests.find((each) => each.kind === 'vm' && each.uuid === vm.uuid);
      // Taken only now, so that it ends with these moves.
      if (request !== undefined) this.#requests.push(request);
      const move = this.#add(vm, here, request?.kind === 'vm' ? request : undefined);
      this.stays(move, `It was still on its way here after ${arrivalMs / 60_000} minutes.`);
    }
    return false;
  }

  /**
   * Settles waiting moves whose VM no longer runs here: it was shut down, or has arrived elsewhere although that
   * could not be confirmed. Returns those that have arrived, on `goesTo`.
   */
  settleGone(here: VmsHere): Move[] {
    const arrived: Move[] = [];
    for (const move of this.#in('waiting')) {
      const { uuid } = move;
      if (here.runsHere(uuid)) continue;
      const there = here.runnerOf(uuid);
      if (there !== undefined) {
        move.goesTo = there;
        this.moved(move, `It runs on ${there}. The next sync completes its move.`);
        arrived.push(move);
      } else if (move.askedAt !== undefined) this.stays(move, 'It does not run any more.');
      else this.#moves.delete(uuid);
    }
    return arrived;
  }

  get(uuid: string): Move | undefined {
    return this.#moves.get(uuid);
  }

  /** Open moves that were requested one by one and cancelled since, by removing the request. */
  withdrawn(requests: readonly MoveRequest[]): Move[] {
    const asked = new Set(requests.flatMap((request) => (request.kind === 'vm' ? [request.uuid] : [])));
    return this.open().filter(({ uuid, askedAt }) => askedAt !== undefined && !asked.has(uuid));
  }

  /** `now`: by `clock.elapsed`. */
  ready(now: number): Move[] {
    return this.#in('waiting').filter(({ notBefore }) => notBefore <= now);
  }

  moving(): Move[] {
    return this.#in('moving');
  }

  /** Moves that are waiting or in progress. */
  open(): Move[] {
    return [...this.#in('waiting'), ...this.#in('moving')];
  }

  requests(): readonly MoveRequest[] {
    return this.#requests;
  }

  begin(move: Move, to: string): void {
    move.state = 'moving';
    move.goesTo = to;
    delete move.percent;
    delete move.reason;
  }

  /** `doubt`: what is not finished yet. */
  moved(move: Move, doubt: string | undefined): void {
    move.state = 'moved';
    delete move.percent;
    if (doubt !== undefined) move.reason = doubt;
  }

  /** The move counts as failed if it was tried, and as `stays` if not or if it was cancelled. */
  stays(move: Move, reason: string): void {
    move.state = move.goesTo === undefined || reason.includes('cancelled') ? 'stays' : 'failed';
    move.reason = reason;
    delete move.percent;
  }

  /**
   * If this host is to be emptied, a VM that cannot go to the host that was asked for may go to any other. False
   * if the VM need not leave.
   */
  free(move: Move): boolean {
    const wasAskedFor = move.to !== undefined || move.withdrawn === true;
    if (!wasAskedFor || !this.#requests.some(({ kind }) => kind === 'evacuate')) return false;
    delete move.to;
    delete move.chosen;
    if (move.withdrawn === true) delete move.askedAt;
    delete move.withdrawn;
    delete move.percent;
    move.state = 'waiting';
    return true;
  }

  /** Rules out this host. The next plan shows whether another host can take the VM. */
  refused(move: Move, host: string, reason: string): void {
    move.state = 'waiting';
    move.excluded.push({ host, reason: reason.replace(/\.$/, '') });
    move.reason = reason;
    delete move.percent;
  }

  /** `now`: by `clock.elapsed`. */
  later(move: Move, now: number, reason: string): void {
    move.state = 'waiting';
    move.laterTries += 1;
    move.notBefore = now + laterMs;
    move.reason = reason;
    delete move.percent;
  }

  end(now: number): void {
    this.#endedAt = now;
  }

  /** Number of VMs that should have moved and did not. */
  left(): number {
    return this.#in('failed').length + this.#in('stays').length;
  }

  moves(cancelled: boolean): Moves {
    return {
      reason: this.#requests[0]?.reason ?? 'maintenance',
      startedAt: this.#startedAt,
      endedAt: this.#endedAt,
      cancelled,
      vms: [...this.#moves.values()].map(({ uuid, name, state, goesTo, to, percent, reason, askedAt }) => {
        const target = goesTo ?? to;
        return {
          uuid,
          name,
          state,
          to: target,
          ...(percent === undefined ? {} : { percent }),
          ...(reason === undefined ? {} : { reason }),
          ...(askedAt === undefined ? {} : { askedAt }),
        };
      }),
    };
  }

  #in(state: Move['state']): Move[] {
    return [...this.#moves.values()].filter((move) => move.state === state);
  }
}
