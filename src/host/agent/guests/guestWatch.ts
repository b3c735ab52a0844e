import pLimit from 'p-limit';
import { toErrorInfo } from '../../../contract/errors.ts';
import { type GuestDeath, largestScreenBytes } from '../../../contract/vm/guestWatch.ts';
import { deadGuestFinding } from '../../../health/problems/deadGuests.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import {
  forgetScreen,
  type GuestNotes,
  guestWatchFile,
  keepScreen,
  readGuestNotes,
} from '../../cluster/run-files/guestWatch.ts';
import { StatusFile } from '../../cluster/run-files/statusFile.ts';
import type { Host } from '../../host.ts';
import type { GuestProbes } from '../../ports/guests.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import {
  afterProbe,
  afterSigns,
  firstSeen,
  isConfirmedDead,
  isToAsk,
  type Probe,
  type Watched,
  watchState,
} from './judgeGuest.ts';
import { linesOf, Outages } from './outages.ts';
import { restartObstacle } from './restartObstacle.ts';

/** Each silent agent takes seconds. */
const suspectsAtOnce = 4;

/** Finds guests that are dead although their VMs run, reports them, and ends those that have the rule for it. */
export class GuestWatcher {
  readonly #host: Host;
  readonly #probes: GuestProbes;
  readonly #self: string;
  readonly #file: StatusFile<GuestNotes>;
  readonly #outages: Outages;
  #guests = new Map<string, Watched>();
  #notes: GuestNotes | undefined;
  /** The runs that were dead at the last look. */
  #wasDead: ReadonlySet<string> = new Set();

  /** `host`: it may answer from its last known state. */
  constructor(host: Host, probes: GuestProbes, self: string) {
    this.#host = host;
    this.#probes = probes;
    this.#self = self;
    this.#file = new StatusFile(host, guestWatchFile);
    this.#outages = new Outages(host, 'guest-dead', self);
  }

  /** Call it every `guestLookMs`, with all VMs of this host. */
  async look(vms: readonly VmRecord[]): Promise<void> {
    const before = this.#notes ?? (await readGuestNotes(this.#host));
    await this.#readSigns(before);
    const probed = await this.#askQuietOnes(vms);
    const notes: GuestNotes = {};
    const toRestart: VmRecord[] = [];
    for (const vm of vms) {
      const note = await this.#noteOf(vm, before[vm.uuid]);
      if (note === undefined) continue;
      notes[vm.uuid] = note;
      if (note.shown.dead === undefined) continue;
      if (await this.#isToRestart(vm, note, probed.get(vm.uuid))) toRestart.push(vm);
    }
    this.#notes = notes;
    await this.#file.show(notes);
    for (const [uuid, { shown }] of Object.entries(before))
      if (shown.last !== undefined && notes[uuid] === undefined) await forgetScreen(this.#host, uuid);
    await this.#report(vms, notes, toRestart);
  }

  async #readSigns(notes: GuestNotes): Promise<void> {
    const all = await this.#probes.signs();
    const now = this.#host.clock.elapsed();
    this.#guests = new Map(
      all.map((signs) => {
        const [known, note] = [this.#guests.get(signs.uuid), notes[signs.uuid]];
        const kept = note?.run === signs.run && { hasAnswered: note.hasAnswered, dead: note.shown.dead?.why };
        const guest = known?.signs.run === signs.run ? known : { ...firstSeen(signs, now), ...kept };
        return [signs.uuid, afterSigns(guest, signs, now)];
      }),
    );
  }

  async #askQuietOnes(vms: readonly VmRecord[]): Promise<Map<string, Probe>> {
    const { clock } = this.#host;
    const probed = new Map<string, Probe>();
    const now = clock.elapsed();
    if (![...this.#guests.values()].some((guest) => isToAsk(guest, now))) return probed;
    // Guests that answer at once take turns in one virsh.
    const [inTurn, together] = [pLimit(1), pLimit(suspectsAtOnce)];
    await Promise.all(
      vms.map(async (vm) => {
        const guest = this.#guests.get(vm.uuid);
        if (guest === undefined || !isToAsk(guest, now, true)) return;
        const probe = await (guest.misses > 0 ? together : inTurn)(() => this.#probe(vm, guest));
        probed.set(vm.uuid, probe);
        this.#guests.set(vm.uuid, afterProbe(guest, probe, clock.elapsed()));
      }),
    );
    return probed;
  }

  async #probe({ uuid, name, spec }: VmRecord, { signs, hasAnswered }: Watched): Promise<Probe> {
    const probe: Probe = {};
    try {
      if (signs.activity === 'panicked') return { storage: await this.#probes.storage(spec.disks) };
      probe.answers = (await this.#host.hypervisor.agentAnswers(uuid)) === true;
      if (probe.answers || !hasAnswered) return probe;
      probe.storage = await this.#probes.storage(spec.disks);
      // With dead storage, this question would occupy one of libvirt's few workers for good.
      if (probe.storage !== 'stalls') probe.requests = await this.#probes.diskRequests(uuid);
    } catch (error) {
      this.#host.log.info({ error, vm: name }, 'cannot check whether a guest is alive');
    }
    return probe;
  }

  /** Undefined for a VM that is off, unless there is a picture to keep. */
  async #noteOf(
    vm: VmRecord,
    before: GuestNotes[string] | undefined,
  ): Promise<GuestNotes[string] | undefined> {
    const guest = this.#guests.get(vm.uuid);
    const last = before?.shown.last;
    if (guest === undefined) return last && { hasAnswered: false, shown: { state: 'unknown', last } };
    const { run } = guest.signs;
    const known =
      before?.run === run && before.shown.dead?.why === guest.dead ? before.shown.dead : undefined;
    const doubt = guest.dead === 'hung' &&
      guest.storage === 'unknown' && { mayWaitForStorage: true as const };
    const dead = guest.dead && (known ?? { ...(await this.#death(vm, guest.dead)), ...doubt });
    return {
      run,
      hasAnswered: guest.hasAnswered,
      shown: { state: watchState(guest), dead, last: dead ?? last },
    };
  }

  async #death({ uuid, name }: VmRecord, why: GuestDeath['why']): Promise<GuestDeath> {
    const host = this.#host;
    const at = Math.floor(host.clock.now());
    try {
      await forgetScreen(host, uuid);
      const png = await this.#probes.screen(uuid);
      if (png.length > largestScreenBytes) return { why, at, hasPicture: false };
      await keepScreen(host, uuid, png);
      return { why, at, hasPicture: true };
    } catch (error) {
      host.log.info({ error, vm: name }, 'cannot take a picture of the screen of a dead guest');
      return { why, at, hasPicture: false };
    }
  }

  /** Also adds to the note why the VM's rule is not followed. */
  async #isToRestart(
    vm: VmRecord,
    { shown }: GuestNotes[string],
    probe: Probe | undefined,
  ): Promise<boolean> {
    const { policy } = await policyForFailover(this.#host);
    const guest = this.#guests.get(vm.uuid);
    if (guest === undefined || policy.rules.vms[vm.uuid]?.whenHung !== 'restart') return false;
    shown.notRestarted = await restartObstacle(this.#host, vm, { policy, storage: guest.storage }).catch(
      (error: unknown) => toErrorInfo(error).message,
    );
    return shown.notRestarted === undefined && probe !== undefined && isConfirmedDead(guest, probe);
  }

  async #report(vms: readonly VmRecord[], notes: GuestNotes, toRestart: readonly VmRecord[]): Promise<void> {
    const host = this.#host;
    const problems = vms.flatMap(
      ({ uuid, name }) => deadGuestFinding(name, this.#self, notes[uuid]?.shown) ?? [],
    );
    const { begun, ended } = await this.#outages.reconcile(problems);
    const restarted = new Set<string | undefined>();
    for (const vm of toRestart) if (await this.#end(vm)) restarted.add(vm.name);
    for (const problem of problems) {
      const isRestarted = restarted.has(problem.subject);
      if (!isRestarted && !begun.includes(problem)) continue;
      const lines = linesOf(isRestarted ? { ...problem, remedy: restartText } : problem);
      notifyInBackground(host, { kind: 'guest-dead', title: `${problem.title}.`, lines });
    }
    for (const { uuid, name } of vms) {
      // A VM that was started anew has not proved anything yet.
      if (!ended.includes(name) || notes[uuid]?.run === undefined || !this.#wasDead.has(notes[uuid].run))
        continue;
      notifyInBackground(host, { kind: 'guest-back', title: `The guest of ${name} works again.`, lines: [] });
    }
    this.#wasDead = new Set(Object.values(notes).flatMap(({ run, shown }) => (shown.dead && run) ?? []));
  }

  /** The sync finds a VM that has crashed, and the rejoin starts it within the limit of the policy. */
  async #end({ uuid, name }: VmRecord): Promise<boolean> {
    const signs = this.#guests.get(uuid)?.signs;
    if (signs === undefined || !(await this.#probes.crash(signs))) return false;
    const text = `${name} was powered off on ${this.#self}, because its rule says to restart a dead guest.`;
    await noteEvent(this.#host, { kind: 'vm-power', severity: 'warning', host: this.#self, text });
    return true;
  }
}

const restartText =
  'By its rule it was powered off, and is restarted like a VM that has crashed, within the limit of restarts per hour.';
