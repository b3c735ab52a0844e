import { refusedInPause } from '../../../contract/cluster/pause.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import {
  addRequest,
  dropRequest,
  readRequests,
  type VmRequest,
} from '../../cluster/run-files/moveRequests.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import { mustHaveNoOrder } from '../../copies/order.ts';
import type { Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { circumstancesOf } from './circumstances.ts';
import { beingMigrated } from './obstacles.ts';

const lookEveryMs = 1000;

interface Waiting {
  /** Aborting it cancels the migration. */
  signal: AbortSignal;
  onProgress: (message: string) => void;
}

/**
 * Live-migrates a VM to the host that an admin has chosen. Resolves when it runs there. The agent does this,
 * as it moves VMs for maintenance, so it continues if the caller is gone.
 */
export async function migrateVm(
  host: Host,
  { uuid, to, by }: { uuid: string; to: string; by?: string | undefined },
  waiting: Waiting,
): Promise<void> {
  const { self, leaving } = await circumstancesOf(host);
  if (to === self) return;
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  if (vm === undefined || !isActive(vm.state)) throw notRunning(vm?.name ?? uuid, self);
  if (vm.incoming === true || leaving.has(uuid)) throw new MinimeError(beingMigrated(vm, self));
  if ((await host.engine.state()).isHeld === true) throw new MinimeError(refusedInPause);
  await mustHaveNoOrder(host, vm);
  const at = Math.floor(host.clock.now());
  const request: VmRequest = { kind: 'vm', uuid, to, reason: 'migration', at };
  waiting.signal.throwIfAborted();
  await addRequest(host, request);
  await host.agent.startMoves();
  try {
    await untilMigrated(host, vm, request, waiting);
  } catch (error) {
    if (waiting.signal.aborted) await dropRequest(host, request);
    throw error;
  }
  const text = `${vm.name} migrated from ${self} to ${to}.`;
  await noteEvent(host, { kind: 'vm-power', severity: 'info', host: self, text, by });
}

/** Follows the progress that the agent publishes. Rejects with the reason if the VM stays here. */
async function untilMigrated(
  host: Host,
  { uuid, name }: VmRecord,
  request: VmRequest,
  { signal, onProgress }: Waiting,
): Promise<void> {
  for (;;) {
    const moves = (await readMoves(host))?.vms ?? [];
    const move = moves.find((one) => one.uuid === uuid && one.askedAt === request.at);
    if (move?.state === 'moved' && move.to === request.to) return;
    if (move?.state === 'moved') throw wentElsewhere(name, request.to, move.to ?? '');
    if (move?.state === 'failed' || move?.state === 'stays') throw stayed(name, request.to, move.reason);
    if (move?.state === 'moving') onProgress(`${Math.round(move.percent ?? 0)} %`);
    else if (move?.reason !== undefined) onProgress(`waiting: ${move.reason}`);
    if (move === undefined && !(await readRequests(host)).some((one) => isSame(one, request))) {
      // The agent already shows its next moves, or all moves were cancelled. The host that runs the VM shows which.
      const here = (await host.hypervisor.vms()).some((vm) => vm.uuid === uuid && isActive(vm.state));
      if (!here) return;
      throw stayed(name, request.to, 'The migration was cancelled.');
    }
    await host.clock.sleep(lookEveryMs, signal);
  }
}

const isSame = (a: object, b: object): boolean => JSON.stringify(a) === JSON.stringify(b);

const notRunning = (name: string, self: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} was not migrated, because it does not run on ${self}.`,
    remedy: 'Start it first.',
  });

const wentElsewhere = (name: string, to: string, there: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} was migrated to ${there} instead of ${to}.`,
    cause: `${to} could not take it, and the host that it was on is being emptied.`,
  });

const stayed = (name: string, to: string, cause = 'No reason was given.'): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} was not migrated to ${to}. It is still running where it was.`,
    cause,
  });
