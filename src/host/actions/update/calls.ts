import { randomUUID } from 'node:crypto';
import {
  isOpenRun,
  obstaclesOf,
  returnsByItself,
  turnOf,
  type UpdateOrder,
  type UpdateRun,
  vmsToStop,
} from '../../../contract/cluster/update.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { readMaintenance } from '../../cluster/policy/notes.ts';
import { isOutForUpdate, updateRecord } from '../../cluster/policy/updateTurn.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { clusterObstacle, isInCluster } from './obstacles.ts';
import { previewUpdate, unagreedStop } from './preview.ts';
import { changeRun } from './record.ts';
import { cancelled, continued, type Note, noted } from './transitions.ts';

/* These are the orders of admins, and the calls of a host that has the turn. */

interface AboutRun {
  id: string;
  by?: string | undefined;
}

/** Rejects unless this host has the documents of the cluster. */
export async function currentRun(host: Host): Promise<UpdateRun | null> {
  const self = await nodeNameOf(host);
  const state = await host.engine.state({ fresh: true });
  if (isInCluster(state, self)) return await updateRecord.read(host.engine);
  throw new MinimeError({
    kind: 'unreachable',
    host: self,
    message: `${self} does not know how far the update is.`,
    cause:
      state.isHeld === true
        ? 'High availability is paused.'
        : 'It is no member of a cluster with quorum now.',
    remedy: state.isHeld === true ? 'Resume it: "vmcl ha resume".' : 'Ask another host, or try again later.',
  });
}

export function mustNotBeOpen(run: UpdateRun | null): void {
  if (run !== null && isOpenRun(run))
    throw new MinimeError({
      kind: 'conflict',
      message: `Another update of all hosts ${run.state === 'running' ? 'is running' : 'has stopped, and is still open'}.`,
      cause: `${run.by ?? 'An admin'} has begun it, and it is at ${turnOf(run)?.host}.`,
      remedy: run.state === 'running' ? 'Follow that one.' : 'Continue or close that one first.',
    });
}

/** No VM may come to a host that installs, or has not proved itself. */
export async function mustNotBeOutForUpdate(host: Host): Promise<void> {
  const self = await nodeNameOf(host);
  if (await isOutForUpdate(host, self))
    throw new MinimeError({
      kind: 'conflict',
      host: self,
      message: `${self} is being updated, so it stays in maintenance.`,
      cause: 'It may restart its services or reboot at any moment, and has not proved its updates yet.',
      remedy:
        'Wait: the update ends the maintenance itself. To end the update early, use the page Hosts or "vmcl update cancel".',
    });
}

function mustBeOver(run: UpdateRun | null, members: readonly string[]): void {
  mustNotBeOpen(run);
  const turn = run === null ? undefined : turnOf(run);
  // The record is all that tells this host which VMs it must start again.
  if (turn !== undefined && returnsByItself(turn) && members.includes(turn.host))
    throw new MinimeError({
      kind: 'busy',
      message: `${turn.host} is still returning to service after the last update.`,
      remedy: `Try again in a minute. If this lasts, check "systemctl status minime-agent" on ${turn.host}.`,
    });
}

export async function beginUpdate(host: Host, order: UpdateOrder): Promise<UpdateRun> {
  const members = (await host.engine.state()).members.map(({ name }) => name);
  mustBeOver(await currentRun(host), members);
  const preview = await previewUpdate(host, order, false);
  const obstacle = obstaclesOf(preview)[0] ?? unagreedStop(vmsToStop(preview), order.mayStop);
  if (obstacle !== undefined) throw new MinimeError({ ...obstacle, kind: 'conflict' });
  const run: UpdateRun = {
    ...order,
    id: randomUUID(),
    state: 'running',
    attempt: 1,
    startedAt: Math.floor(host.clock.now()),
    hosts: preview.hosts.map(({ host: name, isUnproved }) => ({ host: name, step: 'waiting', isUnproved })),
  };
  const begin = (before: UpdateRun | null): UpdateRun => {
    // The host that has the first turn may have answered before this host has seen its own write.
    if (before?.id === run.id) return before;
    mustBeOver(before, members);
    return run;
  };
  return (await changeRun(host, begin, order.by)) ?? run;
}

export async function continueUpdate(host: Host, about: AboutRun): Promise<UpdateRun> {
  const run = sameRun(await currentRun(host), about);
  if (run.state === 'closed')
    throw new MinimeError({
      kind: 'conflict',
      message: 'This update was closed.',
      remedy: 'Begin a new one. It skips the hosts that have nothing to install.',
    });
  if (run.state !== 'stopped') return run;
  const turn = turnOf(run);
  const state = await host.engine.state();
  // An installation that has failed may have left the engine of its host stopped, until the next one mends that.
  const obstacle = clusterObstacle(state, turn?.step === 'installing' ? turn.host : undefined);
  if (obstacle !== undefined) throw new MinimeError(obstacle);
  const members = state.members.map(({ name }) => name);
  const maintenance = await readMaintenance(host);
  // A single host is never in maintenance.
  const inService = state.alone === true ? [] : members.filter((name) => maintenance[name] === undefined);
  return await changeSameRun(host, about, (last, now) => continued(last, { members, inService }, now));
}

export async function cancelUpdate(host: Host, about: AboutRun): Promise<UpdateRun> {
  await currentRun(host);
  return await changeSameRun(host, about, cancelled);
}

const changeSameRun = async (
  host: Host,
  about: AboutRun,
  change: (run: UpdateRun, now: number) => UpdateRun,
): Promise<UpdateRun> =>
  sameRun(await changeRun(host, (run, now) => change(sameRun(run, about), now), about.by), about);

function sameRun(run: UpdateRun | null, { id }: AboutRun): UpdateRun {
  if (run?.id === id) return run;
  throw new MinimeError({
    kind: 'not-found',
    message: 'This is not the last update of all hosts.',
    remedy: 'Look at the last one: "vmcl update status".',
  });
}

/** A host may write only its own entry. */
export async function takeNote(host: Host, asker: string, note: Note): Promise<UpdateRun | null> {
  if (note.entry.host !== asker)
    throw new MinimeError({
      kind: 'not-permitted',
      message: `${asker} cannot speak for ${note.entry.host}.`,
    });
  await currentRun(host);
  return await changeRun(host, (run, now) => run && noted(run, note, now));
}
