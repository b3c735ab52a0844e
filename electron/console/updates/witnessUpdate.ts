import { randomUUID } from 'node:crypto';
import {
  type HostUpdatePreview,
  hostUpdatePreviewSchema,
  mostPackagesListed,
} from '../../../src/contract/cluster/update.ts';
import { type ErrorInfo, MinimeError } from '../../../src/contract/errors.ts';
import { bringsKernel } from '../../../src/provision/packages/packages.ts';
import { minuteMs } from '../../../src/util/units.ts';
import { count } from '../../../src/util/words.ts';
import { pause } from '../deploy/context.ts';
import type { OperationContext } from '../operations/operations.ts';
import { obstacleOfWitness } from './witnessGuard.ts';
import type { WitnessMachine } from './witnessMachine.ts';

export interface WitnessOrder {
  witness: WitnessMachine;
  clusterName: string;
  /** Judges by the latest reports of the hosts. */
  obstacle(): ErrorInfo | undefined;
  /** True if both hosts report that they get its vote. */
  isVoteReported(): boolean;
}

const lookEveryMs = 2000;
const minutes = { install: 120, reboot: 20, vote: 3 };

const titles = {
  check: 'Check the hosts, and download the updates',
  install: 'Install the updates',
  reboot: 'Reboot, if it needs that',
  vote: 'Wait until it votes for both hosts',
};

const obstacleOf = async (order: WitnessOrder): Promise<ErrorInfo | undefined> =>
  obstacleOfWitness(order.witness.address, await order.witness.work()) ?? order.obstacle();

export async function previewWitness(order: WitnessOrder): Promise<HostUpdatePreview> {
  const { address, packages } = order.witness;
  await packages.refresh();
  const { updates, needsReboot, isUnfinished, obstacles } = await packages.pending();
  const isSkipped = updates.length === 0 && !needsReboot && !isUnfinished;
  const obstacle = isSkipped ? undefined : await obstacleOf(order);
  return hostUpdatePreviewSchema.parse({
    ...{ host: address, isSkipped, vms: [], count: updates.length },
    packages: updates.slice(0, mostPackagesListed),
    reboot: needsReboot ? 'pending' : bringsKernel(updates) ? 'expected' : 'no',
    obstacles: obstacle === undefined ? obstacles : [obstacle, ...obstacles],
  });
}

/** Each step can be repeated, and a second run waits for an installation that the first has left behind. */
export async function updateWitness(
  order: WitnessOrder,
  { signal, step }: Pick<OperationContext, 'signal' | 'step'>,
): Promise<void> {
  const { witness } = order;
  const { address: host, packages } = witness;
  for (const [id, title] of Object.entries(titles)) step(id, { host, title, state: 'waiting' });
  const take = async (id: keyof typeof titles, work: () => Promise<'done' | 'unchanged'>): Promise<void> => {
    signal.throwIfAborted();
    step(id, { state: 'running' });
    try {
      step(id, { state: await work() });
    } catch (error) {
      step(id, { state: signal.aborted ? 'cancelled' : 'failed' });
      throw error;
    }
  };
  const mustBeSafe = async (): Promise<void> => {
    const obstacle = await obstacleOf(order);
    if (obstacle !== undefined) throw new MinimeError(obstacle);
  };
  const until = async (
    what: keyof typeof minutes,
    isSo: () => Promise<boolean>,
    message: string,
    remedy: string,
  ): Promise<void> => {
    const end = Date.now() + minutes[what] * minuteMs;
    while (!(await isSo().catch(notWhileAway))) {
      const cause = `Minime waited ${minutes[what]} minutes.`;
      if (Date.now() > end) throw new MinimeError({ kind: 'timeout', host, message, cause, remedy });
      await pause(lookEveryMs, signal);
    }
  };
  const id = randomUUID();
  const seeLog = `See "systemctl status minime-update", and the logs in /run/minime-update on ${host}.`;
  const untilInstalled = (): Promise<void> =>
    until(
      'install',
      async () => (await packages.installation(id)).state !== 'running',
      `The installation on ${host} has not ended.`,
      seeLog,
    );

  await take('check', async () => {
    await mustBeSafe();
    await untilInstalled();
    await packages.refresh({ download: true });
    return 'done';
  });
  await take('install', async () => {
    const before = await packages.pending();
    if (before.updates.length === 0 && !before.isUnfinished) return 'unchanged';
    if (before.obstacles[0] !== undefined) throw new MinimeError(before.obstacles[0]);
    await mustBeSafe();
    step('install', { detail: count(before.updates.length, 'package') });
    await packages.install(id);
    await untilInstalled();
    const outcome = await packages.installation(id);
    if (outcome.state === 'failed') throw new MinimeError(outcome.error);
    const { updates, isUnfinished } = await packages.pending();
    if (outcome.state === 'done' && updates.length === 0 && !isUnfinished) return 'done';
    throw new MinimeError({
      kind: 'tool-failed',
      host,
      message: `${host} has not installed all its updates.`,
      cause: 'The installation was cut off, or has left packages out. The next one completes it.',
      remedy: seeLog,
    });
  });
  await take('reboot', async () => {
    if (!(await packages.pending()).needsReboot) return 'unchanged';
    const before = await witness.bootId();
    await mustBeSafe();
    // The machine may be down before it answers.
    await packages.reboot().catch(notWhileAway);
    const remedy = 'Look at its screen, and boot it. Until it is back, neither host may fail or reboot.';
    await until(
      'reboot',
      async () => (await witness.bootId()) !== before,
      `${host} has not rebooted, or has not returned.`,
      remedy,
    );
    return 'done';
  });
  await take('vote', async () => {
    // The reports of the hosts may be from before the restart, so the witness must list them too.
    const votes = async (): Promise<boolean> =>
      (await witness.work()).clients.filter(({ cluster }) => cluster === order.clusterName).length === 2 &&
      order.isVoteReported();
    const remedy =
      'See "systemctl status corosync-qnetd" there. Until it votes, neither host may fail or reboot.';
    await until('vote', votes, `${host} is updated, but does not vote for both hosts.`, remedy);
    return 'done';
  });
}

/** The update may restart the network of the witness, its service, or the machine. Its tools then fail too. */
function notWhileAway(error: unknown): false {
  if (error instanceof MinimeError && ['unreachable', 'timeout', 'busy', 'tool-failed'].includes(error.kind))
    return false;
  throw error;
}
