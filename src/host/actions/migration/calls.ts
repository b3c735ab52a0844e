import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { enterMaintenance, leaveMaintenance } from '../../cluster/policy/notes.ts';
import { movedOrNone, ownOnly } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { clearFlag, hasFlag, setFlag } from '../../cluster/run-files/flags.ts';
import { addRequest, readRequests } from '../../cluster/run-files/moveRequests.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { pacemakerAnswers } from '../../ports/clusterEngine.ts';

const moveToTimeoutMs = 45_000;

/** Excludes this host from planning, and has its running VMs moved to other hosts. */
export async function beginMaintenance(host: Host, by?: string): Promise<void> {
  const self = await nodeNameOf(host);
  if (!(await hasFlag(host, 'maintenance-unshared'))) await clearFlag(host, 'maintenance-to-share');
  const isNew = await enterMaintenance(host, self);
  if (!(await host.engine.state()).quorate) {
    await setFlag(host, 'maintenance-unshared');
    await setFlag(host, 'maintenance-to-share');
  }
  if (isNew)
    await noteEvent(host, {
      kind: 'maintenance-begun',
      severity: 'info',
      host: self,
      text: `${self} entered maintenance.`,
      by,
    });
  await addRequest(host, { kind: 'evacuate', reason: 'maintenance' });
  await host.agent.startMoves();
}

/** The CIB of returning hosts may replace one that was changed without quorum, so such a maintenance is entered or left again. */
export async function shareMaintenance(host: Host): Promise<void> {
  if (!(await hasFlag(host, 'maintenance-to-share'))) return;
  const state = await host.engine.state();
  // A quorum disk is mounted only after Pacemaker has merged the CIBs.
  if (!state.quorate || !pacemakerAnswers(state) || (await host.quorumDisks.mounted()).length === 0) return;
  const hasBegun = await hasFlag(host, 'maintenance-unshared');
  await (hasBegun ? enterMaintenance : leaveMaintenance)(host, await nodeNameOf(host));
  await clearFlag(host, 'maintenance-to-share');
  await clearFlag(host, 'maintenance-unshared');
}

/**
 * `bringHome`: also moves all VMs of this host that are elsewhere back here. If that fails for some, it
 * rejects, but maintenance has ended.
 */
export async function endMaintenance(
  host: Host,
  { bringHome, by }: { bringHome: boolean; by?: string | undefined },
): Promise<void> {
  const name = await nodeNameOf(host);
  if ((await readRequests(host)).some(({ kind }) => kind === 'evacuate')) await host.agent.cancelMoves();
  await clearFlag(host, 'maintenance-unshared');
  await leaveMaintenance(host, name);
  if (!(await host.engine.state()).quorate) await setFlag(host, 'maintenance-to-share');
  await noteEvent(host, {
    kind: 'maintenance-ended',
    severity: 'info',
    host: name,
    text: `${name} left maintenance${bringHome ? '; its VMs move home' : ''}.`,
    by,
  });
  if (!bringHome) return;
  const disk = await diskOf(host, name);
  if (disk === undefined) throw noListHere(name);
  const moved = ownOnly(await movedOrNone(disk));
  if (moved.length > 0)
    await bringVmsHome(
      host,
      moved.map(({ uuid }) => uuid),
    );
}

/**
 * Moves VMs of this host here from wherever they run. If some of the moves cannot begin, it rejects, but the
 * others have begun.
 */
export async function bringVmsHome(host: Host, uuids: readonly string[]): Promise<void> {
  const self = await nodeNameOf(host);
  const disk = await diskOf(host, self);
  const moved = disk === undefined ? [] : await movedOrNone(disk);
  const results = await Promise.all(
    uuids.map(async (uuid): Promise<Asked> => {
      const known = moved.find((vm) => vm.uuid === uuid);
      const asked = known === undefined ? { uuid } : await ask(host, known.to, uuid, self);
      return { name: known?.name ?? uuid, ...asked };
    }),
  );
  // The list still has VMs whose migration away from here was cancelled.
  const isAnyAstray = results.some(({ begun, problem }) => begun !== true && problem === undefined);
  const active = isAnyAstray ? (await host.hypervisor.vms()).filter(({ state }) => isActive(state)) : [];
  const isHere = (uuid: string): boolean => active.some((vm) => vm.uuid === uuid);
  // These VMs are not where the list says: an admin may have moved them on manually, or that host has failed.
  const notFoundThere = results.filter(
    ({ uuid, begun, problem }) => begun !== true && problem === undefined && !isHere(uuid),
  );
  const found = notFoundThere.length === 0 ? [] : await lookFor(host, notFoundThere, self);
  const problems = [...results.filter((each) => !notFoundThere.includes(each)), ...found].flatMap(
    ({ problem }) => problem ?? [],
  );
  if (problems.length === 0) return;
  throw new MinimeError({
    kind: 'conflict',
    host: self,
    message: `${problems.length} of ${uuids.length} VMs cannot be moved to ${self} now.`,
    cause: problems.join(' '),
    remedy: 'A VM that does not run can be started where it is, and moved then.',
  });
}

/** If neither `begun` nor `problem` is set, the VM does not run there, or that host does not answer. */
interface Asked {
  uuid: string;
  name?: string;
  begun?: true;
  problem?: string;
  /** Why that host does not answer. */
  silence?: string;
}

async function ask(host: Host, there: string, uuid: string, to: string): Promise<Asked> {
  try {
    await host.peers.call(there, 'vm.moveTo', { uuid, to }, { timeoutMs: moveToTimeoutMs });
    return { uuid, begun: true };
  } catch (error) {
    const { kind, message } = toErrorInfo(error);
    if (kind === 'not-found') return { uuid };
    const problem = `${there}: ${message}`;
    return kind === 'unreachable' || kind === 'timeout' ? { uuid, silence: problem } : { uuid, problem };
  }
}

async function lookFor(host: Host, astray: readonly Asked[], self: string): Promise<Asked[]> {
  const { members } = await host.engine.state();
  const others = members.filter(({ name, online }) => online && name !== self).map(({ name }) => name);
  const { surveys, silent } = await survey(host.peers, host.clock, others);
  const doubt = silent.length === 0 ? '' : ` (${silent.map((each) => each.host).join(', ')} did not answer)`;
  return await Promise.all(
    astray.map(async ({ uuid, name, silence }): Promise<Asked> => {
      const there = surveys.find(({ running }) => running.some((vm) => vm.uuid === uuid));
      const asked = there === undefined ? { uuid } : await ask(host, there.host, uuid, self);
      if (asked.begun === true || asked.problem !== undefined) return asked;
      const problem = asked.silence ?? silence ?? `${name ?? uuid} runs on no other host${doubt}.`;
      return { uuid, problem };
    }),
  );
}

/** Moves a VM that runs here to another host, at that host's request. */
export async function moveTo(
  host: Host,
  { uuid, to }: { uuid: string; to: string },
): Promise<Record<string, never>> {
  const vm = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  if (vm === undefined || !isActive(vm.state)) {
    const self = await nodeNameOf(host);
    throw new MinimeError({ kind: 'not-found', message: `${vm?.name ?? uuid} does not run on ${self}.` });
  }
  // The time makes it a new request, also for moves that have already dealt with an earlier one.
  await addRequest(host, { kind: 'vm', uuid, to, reason: 'failback', at: Math.floor(host.clock.now()) });
  await host.agent.startMoves();
  return {};
}

const noListHere = (name: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `Which VMs of ${name} are elsewhere is not known now.`,
    cause: `Its quorum disk is not mounted on ${name}.`,
    remedy: 'The host has left maintenance. When its quorum disk is back, move its VMs home.',
  });
