import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import type { PowerAction } from '../../../contract/vm/vmPower.ts';
import { noteEvent } from '../../history/note.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { powerVms } from '../../vm-actions/power.ts';
import { vmsOnKvm } from '../hosts/onKvm.ts';
import { advance, Lane, tell } from './advance.ts';
import { repositoryOf } from './copying.ts';

/** A Linux host's part of the moves to KVM: it starts the VMs that come to it, and gives up those that go back. */
export class Arrivals {
  readonly #host: Host;
  readonly #self: string;
  readonly #starting: Lane;
  readonly #stopping: Lane;

  constructor(host: Host, self: string, wake: () => void) {
    this.#host = host;
    this.#self = self;
    this.#starting = new Lane(host, wake);
    this.#stopping = new Lane(host, wake);
  }

  look(moves: readonly KvmMove[]): void {
    const coming = moves.filter(({ phase, to }) => phase === 'starting' && to === this.#self);
    this.#starting.look(coming, (move, signal) => this.#start(move, signal));
    const going = moves.filter(({ phase }) => phase === 'stopping');
    this.#stopping.look(going, async (_first, signal) => {
      // It may have migrated to any host.
      for (const move of going) await this.#giveUp(move, signal);
      await this.#host.clock.sleep(2000, signal);
    });
  }

  async stop(): Promise<void> {
    await Promise.all([this.#starting.stop(), this.#stopping.stop()]);
  }

  async #start(move: KvmMove, signal: AbortSignal): Promise<void> {
    const host = this.#host;
    const isRunning = move.was?.running === true;
    if ((await this.#here(move)) !== undefined) {
      // An earlier agent has defined it, and it may have run since. So there is no way back without the admin's word.
      const problem = isRunning ? await this.#power(move, 'start', signal) : undefined;
      if (problem !== undefined)
        tell(host, `${move.name} is on ${this.#self}, but may be down.`, problem.info);
      return await this.#arrived(move, { error: problem?.info });
    }
    await advance(host, move, { claimed: true });
    try {
      const to = { kind: 'in-place', folder: move.folder, start: isRunning ? 'at-once' : 'no' } as const;
      const params = {
        folder: await repositoryOf({ host, move }),
        vm: move.uuid,
        point: move.point ?? '',
        to,
      };
      await host.backupWork.do('restore', params, { signal });
    } catch (error) {
      signal.throwIfAborted();
      const vm = await this.#here(move);
      // An earlier agent may have started it, and a failover taken it elsewhere.
      const hasRun =
        vm === undefined
          ? (await vmsOnKvm(host)).defined.has(move.uuid)
          : !isOff(vm.state) || vm.off === 'by-will';
      if (!hasRun && move.failover === true) {
        // If no earlier agent has begun, only this host can have it. So a silent one does not hold up the next try.
        const phase = move.claimed === true || !(await this.#forget(move, vm)) ? 'stopping' : 'failed';
        return await advance(host, move, { phase, error: toErrorInfo(error), stuck: undefined });
      }
      if (!hasRun) {
        // The keeper makes sure that no host has it.
        await advance(host, move, { phase: 'stopping', error: toErrorInfo(error), stuck: undefined });
        return tell(
          host,
          `${move.name} does not start on ${this.#self}. It goes back to ${move.from}.`,
          toErrorInfo(error),
        );
      }
    }
    await this.#arrived(move, {});
  }

  async #arrived(move: KvmMove, change: Partial<KvmMove>): Promise<void> {
    const host = this.#host;
    const downtimeS =
      move.was?.running === true && move.offAt !== undefined
        ? Math.round((host.clock.now() - move.offAt) / 100) / 10
        : undefined;
    if (move.was?.autostart === true) await host.hypervisor.setAutostart(move.uuid, true);
    await advance(host, move, { ...change, phase: 'moved', downtimeS, stuck: undefined });
    await noteEvent(host, {
      kind: 'vmware',
      severity: 'info',
      text: `${move.name} has moved from ${move.from} to ${this.#self}.`,
    });
    // Copies its disks out of the repository.
    await host.agent.lookAtBackups();
  }

  /** False if it is still defined here. */
  async #forget({ uuid }: KvmMove, vm: VmRecord | undefined): Promise<boolean> {
    return (
      vm === undefined ||
      (await this.#host.hypervisor.undefine(uuid).then(
        () => true,
        () => false,
      ))
    );
  }

  /** Its disks stay. */
  async #giveUp(move: KvmMove, signal: AbortSignal): Promise<void> {
    const vm = await this.#here(move);
    if (vm === undefined) return;
    if (!isOff(vm.state) && (await this.#power(move, 'shut-down', signal)) !== undefined) {
      const problem = await this.#power(move, 'force-off', signal);
      if (problem !== undefined) throw problem;
    }
    await this.#host.hypervisor.undefine(move.uuid);
  }

  async #here({ uuid }: KvmMove): Promise<VmRecord | undefined> {
    return (await this.#host.hypervisor.vms()).find((vm) => vm.uuid === uuid);
  }

  async #power(
    { uuid, by }: KvmMove,
    action: PowerAction,
    signal: AbortSignal,
  ): Promise<MinimeError | undefined> {
    const [result] = await powerVms(this.#host, { uuids: [uuid], action, by }, signal);
    return result?.problem && new MinimeError(result.problem);
  }
}
