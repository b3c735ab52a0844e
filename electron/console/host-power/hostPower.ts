import type { HostPowerAction } from '../../../src/contract/console-api/calls/clusterCalls.ts';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { MinimeError, toErrorInfo } from '../../../src/contract/errors.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import { isActive, isOff } from '../../../src/contract/vm/vm.ts';
import { actionsFor, cannotRestart } from '../../../src/contract/vm/vmPower.ts';
import { restartOrder } from '../../../src/planner/restartOrder.ts';
import { ask } from '../clusters/ask.ts';
import type { OperationContext } from '../operations/operations.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import { START_MS, startVms, tryToStart } from './startVms.ts';
import type { SwitchHost } from './switchHost.ts';
import { until } from './until.ts';

/** Migrating large, busy VMs takes hours. */
const EVACUATION_MS = 12 * 60 * 60_000;
/**
 * VMs still on the host get up to 25 minutes to shut down, and the shutdown of the server itself may take
 * long.
 */
const DOWN_MS = 30 * 60_000;
const RETURN_MS = 60 * 60_000;
const SETTLE_MS = 2 * 60_000;

export interface HostPowerOrder {
  session: HostSession;
  node: string;
  action: HostPowerAction;
  /** True to proceed even if VMs are still running on the host. */
  withVms: boolean;
  by: string;
  switchHost: SwitchHost;
  /** True if the other hosts no longer count it as a member. */
  hasLeft: () => boolean;
}

/**
 * Migrates all VMs away from a host by entering maintenance, then reboots it or shuts it down. If the console
 * is closed meanwhile, the host stays in maintenance. Rejects with `conflict` if VMs remain on the host and
 * `withVms` is false.
 */
export async function runHostPower(order: HostPowerOrder, operation: OperationContext): Promise<void> {
  const { session, node, action, by, switchHost, hasLeft } = order;
  const { step, signal } = operation;
  const during = async (id: string, title: string, work: () => Promise<void>): Promise<void> => {
    step(id, { host: node, title, state: 'running' });
    try {
      await work();
      step(id, { state: 'done' });
    } catch (error) {
      step(id, { state: signal.aborted ? 'cancelled' : 'failed' });
      throw error;
    }
  };
  if (session.view().sections.cluster?.alone) return await runAlone(order, operation, during);
  const wasInMaintenance = session.view().sections.policy?.maintenance[node] !== undefined;
  const bootedAt = session.view().sections.system?.bootedAt ?? 0;

  let takenDown: readonly VmOnHost[] = [];
  await during('empty', `Take ${node} out of service and migrate its VMs`, async () => {
    takenDown = await empty(order, operation, wasInMaintenance);
  });
  /** True while the host is out of service only because of this operation. */
  let isTakenOut = !wasInMaintenance;
  try {
    await during('switch', action === 'reboot' ? `Reboot ${node}` : `Shut ${node} down`, async () => {
      await switchHost(session, action, { node, signal });
      if (action === 'reboot') return;
      // Losing our own connection proves nothing: the host may still be busy shutting down VMs.
      const isGone = () => session.view().connection.state !== 'online' && hasLeft();
      await until(isGone, { withinMs: DOWN_MS, signal }, `${node} was told to shut down, but is still up.`);
    });
    if (action === 'shut-down') {
      operation.finding(staysInMaintenance(node));
      return;
    }
    await during('return', `Wait until ${node} is back in the cluster`, async () => {
      const back = () => isBack(session.view(), bootedAt);
      await until(back, { withinMs: RETURN_MS, signal }, `${node} has not come back.`);
      // Waits until the VMs that went down with the host have been started, on this host or another. If that
      // fails, the host still goes back into service.
      const settled = () => session.view().sections.failover?.rejoined === true;
      await until(settled, { withinMs: SETTLE_MS, signal }, '').catch(() => signal.throwIfAborted());
    });
    if (wasInMaintenance) return;
    await during('service', `Put ${node} back into service and bring its VMs home`, async () => {
      await ask(session, 'maintenance.leave', { bringHome: true, by });
      isTakenOut = false;
      await startAgain(order, operation, takenDown);
    });
  } catch (error) {
    if (isTakenOut) operation.finding(leftInMaintenance(node, toErrorInfo(error).message));
    throw error;
  }
}

/** A single host shuts its VMs down first: not every distribution has libvirt-guests enabled, which would. */
async function runAlone(
  order: HostPowerOrder,
  operation: OperationContext,
  during: (id: string, title: string, work: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const { session, node, action, by, switchHost, withVms } = order;
  const { signal } = operation;
  const bootedAt = session.view().sections.system?.bootedAt ?? 0;
  const all = running(session.view());
  const stuck = all.filter(cannotRestart);
  if (stuck.length > 0 && !withVms)
    throw new MinimeError({
      kind: 'conflict',
      message: `${node} stays up: ${stuck.map(({ name }) => name).join(', ')} cannot be shut down and started again.`,
      cause: 'A paused or suspended guest does not hear a shutdown, and a transient VM is gone after one.',
      remedy: 'Resume or define those, or let them go down with the host. No VM was touched.',
    });
  const active = all.filter((vm) => actionsFor(vm).includes('shut-down'));
  const policy = session.view().sections.policy?.policy;
  const restarted = all.filter((vm) => !cannotRestart(vm) && vm.copy === undefined);
  const wanted = policy ? restartOrder(policy, restarted).map(({ vm }) => vm) : restarted;
  try {
    await during('empty', `Shut down the VMs of ${node}`, async () => {
      if (active.length === 0) return;
      const request = { uuids: active.map(({ uuid }) => uuid), action: 'shut-down', by } as const;
      // A guest cannot be told to stop shutting down. So a cancellation waits for it, and it is started again.
      const { results } = await ask(session, 'vm.power', request, { timeoutMs: START_MS });
      signal.throwIfAborted();
      const cause = results.flatMap(({ problem }) => problem?.message ?? []).join(' ');
      if (cause === '' || withVms) return;
      const remedy =
        'Shut those down yourself, or let them go down with the host. The others are started again.';
      throw new MinimeError({
        kind: 'conflict',
        message: `${node} stays up: not all its VMs have shut down.`,
        cause,
        remedy,
      });
    });
    await during('switch', action === 'reboot' ? `Reboot ${node}` : `Shut ${node} down`, () =>
      switchHost(session, action, { node, signal }),
    );
  } catch (error) {
    // A VM that stays off gets a finding. The error must say why the host stays up.
    await tryToStart(order, { ...operation, signal: new AbortController().signal }, wanted);
    throw error;
  }
  if (action === 'shut-down') return;
  await during('return', `Wait until ${node} is back, and start its VMs`, async () => {
    const back = () =>
      isBack(session.view(), bootedAt) && session.view().sections.system?.hypervisor.reachable === true;
    await until(back, { withinMs: RETURN_MS, signal }, `${node} has not come back.`);
    await startVms(order, operation, wanted);
  });
}

/**
 * Starts VMs that went down with the host and are still off because a rule keeps them down after a failure.
 * This was no failure.
 */
async function startAgain(
  order: HostPowerOrder,
  operation: OperationContext,
  takenDown: readonly VmOnHost[],
): Promise<void> {
  const { vms, failover } = order.session.view().sections;
  const isOf = (all: readonly { uuid: string }[] = [], uuid: string): boolean =>
    all.some((vm) => vm.uuid === uuid);
  const off = (vms?.vms ?? []).filter(
    ({ uuid, state, copy }) =>
      isOff(state) && copy === undefined && isOf(takenDown, uuid) && !isOf(failover?.movedAway, uuid),
  );
  await startVms(order, operation, off);
}

/** Resolves with the VMs that are still on the host and will go down with it. */
async function empty(
  { session, node, action, withVms, by }: HostPowerOrder,
  { step, signal, finding }: OperationContext,
  wasInMaintenance: boolean,
): Promise<VmOnHost[]> {
  const earlier = session.view().sections.failover?.moves;
  // Migrations that are under way take the other VMs along.
  const before = earlier?.endedAt === undefined ? undefined : earlier.startedAt;
  if (!wasInMaintenance || running(session.view()).length > 0) {
    await ask(session, 'maintenance.enter', { by });
  }
  try {
    const isDone = () => {
      const left = running(session.view()).length;
      step('empty', { detail: left === 0 ? 'no VM runs on it' : `${left} still on it` });
      return left === 0 || hasMoved(session.view(), before);
    };
    await until(isDone, { withinMs: EVACUATION_MS, signal }, `The VMs of ${node} are still being migrated.`);
    const left = running(session.view());
    if (left.length > 0 && !withVms) {
      throw notEmpty(session.view(), { node, action, left: left.map(({ name }) => name) });
    }
    return left;
  } catch (error) {
    // The host has not been touched yet, so it returns to service.
    if (!wasInMaintenance) {
      await ask(session, 'maintenance.leave', { bringHome: false, by }).catch((thrown: unknown) =>
        finding(leftInMaintenance(node, toErrorInfo(thrown).message)),
      );
    }
    throw error;
  }
}

type VmOnHost = NonNullable<HostView['sections']['vms']>['vms'][number];

const running = ({ sections }: HostView): VmOnHost[] =>
  (sections.vms?.vms ?? []).filter(({ state }) => isActive(state));

/**
 * True if the migrations caused by entering maintenance have ended. `before` is the start time of
 * migrations that had ended earlier.
 */
function hasMoved({ sections }: HostView, before: number | undefined): boolean {
  const moves = sections.failover?.moves;
  return moves !== undefined && moves.startedAt !== before && moves.endedAt !== undefined;
}

/**
 * True if the host has rebooted, is a member again and has its quorum disk, which lists the VMs that belong
 * to it.
 */
function isBack({ connection, sections }: HostView, bootedAt: number): boolean {
  const { system, cluster, failover } = sections;
  return (
    connection.state === 'online' &&
    (system?.bootedAt ?? 0) > bootedAt + 1000 &&
    cluster?.engine === 'running' &&
    cluster.quorate &&
    failover?.movedAway !== undefined
  );
}

const staysInMaintenance = (node: string): Finding => ({
  id: 'host-stays-in-maintenance',
  severity: 'info',
  host: node,
  title: `${node} stays in maintenance.`,
  remedy: 'When it is switched on again, leave maintenance on its page. Its VMs come home then.',
});

const leftInMaintenance = (node: string, cause: string): Finding => ({
  id: 'host-left-in-maintenance',
  severity: 'warning',
  host: node,
  title: `${node} is still in maintenance.`,
  cause,
  remedy: 'Leave maintenance on the page of the host.',
});

function notEmpty(
  { sections }: HostView,
  { node, action, left }: { node: string; action: HostPowerAction; left: readonly string[] },
): MinimeError {
  const reasons = (sections.failover?.moves?.vms ?? []).flatMap(({ name, reason }) =>
    left.includes(name) && reason !== undefined ? [`${name}: ${reason}`] : [],
  );
  return new MinimeError({
    kind: 'conflict',
    host: node,
    message: `${node} was not ${action === 'reboot' ? 'rebooted' : 'shut down'}: ${left.join(', ')} still ${left.length === 1 ? 'runs' : 'run'} on it.`,
    ...(reasons.length === 0 ? {} : { cause: reasons.join(' ') }),
    remedy:
      'Shut down what cannot be migrated, or choose to take it down with the host. The host stays in service. VMs that were migrated stay where they are until you move them home.',
  });
}
