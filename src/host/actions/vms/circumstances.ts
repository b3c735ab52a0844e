import { readMaintenance } from '../../cluster/policy/notes.ts';
import { movedOrNone } from '../../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { readAnnounced } from '../../cluster/run-files/announced.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { readMoves } from '../../cluster/run-files/moves.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { surveyThroughEngine } from '../../cluster/survey/throughEngine.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import type { Circumstances, StartCircumstances } from './obstacles.ts';

const answerMs = 10_000;

/**
 * Everything that decides, besides a VM's own state, whether an action on a VM of this host is possible. `toStart`:
 * UUIDs of the VMs, if they are to be started.
 */
export async function circumstancesOf(host: Host, toStart?: readonly string[]): Promise<Circumstances> {
  const [self, moves] = await Promise.all([nodeNameOf(host), readMoves(host)]);
  const moving = moves?.endedAt === undefined ? (moves?.vms ?? []) : [];
  return {
    self,
    leaving: new Set(moving.filter(({ state }) => state === 'moving').map(({ uuid }) => uuid)),
    ...(toStart === undefined ? {} : { start: await startCircumstances(host, self, toStart) }),
  };
}

async function startCircumstances(
  host: Host,
  self: string,
  vms: readonly string[],
): Promise<StartCircumstances> {
  const disk = await ownDisk(host);
  const [moved, members, maintenance, rejoined] = await Promise.all([
    disk === undefined ? [] : movedOrNone(disk),
    onlineMembers(host.engine),
    readMaintenance(host),
    hasFlag(host, 'rejoined'),
  ]);
  const others = members.filter((name) => name !== self);
  const { surveys, indirect } = await survey(host.peers, host.clock, others, {
    otherwise: (names) => surveyThroughEngine(host, names, { vms, timeoutMs: answerMs }),
  });
  const answers = [...surveys, ...indirect];
  const silent = others.filter((name) => !answers.some((answer) => answer.host === name));
  const doubts = [(await readAnnounced(host)).inDoubt, ...answers.map(({ inDoubt = [] }) => inDoubt)].flat();
  const inDoubt = new Map(
    doubts.filter((doubt) => silent.includes(doubt.host)).map((doubt) => [doubt.uuid, doubt.host]),
  );
  const elsewhere = new Map([
    ...moved.filter(({ state }) => state !== 'cleared').map(({ uuid, to }): [string, string] => [uuid, to]),
    // What another host has announced will run there in a moment.
    ...answers.flatMap(({ host: name, running, announced: { rejoin = [], failover = [] } = {} }) =>
      [...rejoin, ...failover, ...running.map(({ uuid }) => uuid)].map((uuid): [string, string] => [
        uuid,
        name,
      ]),
    ),
  ]);
  const canRejoin = rejoined || (await host.engine.state()).quorate;
  return {
    elsewhere,
    inDoubt,
    rejoined,
    canRejoin,
    isPaused: await isPaused(host),
    maintenance: maintenance[self] !== undefined,
  };
}
