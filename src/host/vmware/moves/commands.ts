import pMap from 'p-map';
import {
  decisionsFor,
  isInTransit,
  type KvmMove,
  type MoveCommand,
  type MoveDecision,
  type MovePhase,
} from '../../../contract/host-api/kvmMove.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { keptVms } from '../../cluster/vmware-access/keptVms.ts';
import { mustHaveProved } from '../../cluster/vmware-access/reach.ts';
import { dropRestarts, pendingRestarts } from '../../cluster/vmware-access/restarts.ts';
import { knownHost, kvmMoves, mustKeepVmware, vmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { clusterHosts, type Host } from '../../host.ts';
import { tell } from './advance.ts';
import {
  mustBeBootableRepository,
  mustBeSwitchable,
  mustHaveBridges,
  mustHaveWayBack,
  refuse,
  runsWithoutTools,
} from './preconditions.ts';
import { kvmCopyOf } from './record.ts';

const phaseWords: Record<MovePhase, string> = {
  copying: 'is still being copied',
  ready: 'is ready to switch',
  switching: 'is being switched',
  starting: 'is being started on KVM',
  moved: 'is on KVM',
  stopping: 'is going back',
  returning: 'is going back',
  failed: 'could not be moved',
};

const commandWords: Record<MoveCommand['kind'], string> = {
  prepare: 'Copying to KVM began',
  switch: 'The switch to KVM was ordered',
  cancel: 'The move was cancelled',
  'go-back': 'The way back to VMware was ordered',
  forget: 'The move to KVM was dropped from the list',
};

/** Takes an admin's command for all its VMs, or for none. The agents carry it out. */
export async function giveMoveCommand(
  host: Host,
  command: MoveCommand,
  by: string | undefined,
): Promise<void> {
  const found =
    command.kind === 'prepare' ? undefined : await checkDecision(host, command.kind, command.uuids);
  const stamp = { since: host.clock.now(), by };
  const added = command.kind === 'prepare' ? await newMoves(host, command, stamp) : [];
  let names: string[] = [];
  await kvmMoves.change(host.engine, ({ moves }) => {
    const chosen = moves.filter(({ uuid }) => command.uuids.includes(uuid));
    names = (command.kind === 'prepare' ? added : chosen).map(({ name }) => name);
    if (command.kind !== 'prepare') {
      if (chosen.length < new Set(command.uuids).size)
        throw refuse('One of these VMs is not being moved.', 'Look at the list of moves.');
      return {
        moves: moves.flatMap((move) =>
          chosen.includes(move) ? decided(move, command, stamp, found?.get(move.uuid)) : move,
        ),
      };
    }
    const busy = chosen.find(({ phase }) => phase !== 'failed' && phase !== 'ready');
    if (busy !== undefined)
      throw refuse(`${busy.name} ${phaseWords[busy.phase]}.`, 'Cancel that move first.');
    return { moves: [...moves.filter((move) => !chosen.includes(move)), ...added] };
  });
  await noteEvent(host, {
    kind: 'vmware',
    severity: 'info',
    by,
    text: `${commandWords[command.kind]}: ${names.join(', ')}.`,
  });
}

/** True if the decision has come twice, or asks for what happens anyway. */
function isUnderWay({ phase, back }: KvmMove, kind: MoveDecision): boolean {
  const isGoingBack = phase === 'stopping' || phase === 'returning';
  if (kind === 'switch') return phase === 'starting' || phase === 'moved';
  if (kind === 'go-back') return isGoingBack && back?.step !== 'undo';
  return kind === 'cancel' && isGoingBack && (back === undefined || back.step === 'undo');
}

/** Two of these are possible, although no console offers them. */
const isPossible = (move: KvmMove, kind: MoveDecision): boolean =>
  decisionsFor(move).includes(kind) ||
  (kind === 'switch' && move.phase === 'switching') ||
  (kind === 'cancel' && move.phase === 'failed');

/** `copy`: the one on KVM that the decision gives up. */
type Checked = Pick<KvmMove, 'ranWithoutTools'> & { copy?: string };

/** Checks what the decision needs. The result is by UUID. */
async function checkDecision(
  host: Host,
  kind: MoveDecision,
  uuids: readonly string[],
): Promise<Map<string, Checked>> {
  const { moves } = await kvmMoves.read(host.engine);
  const found = new Map<string, Checked>();
  const check = async (move: KvmMove): Promise<void> => {
    if (kind === 'switch') {
      await mustBeSwitchable(host, move);
      if (await runsWithoutTools(host, move)) found.set(move.uuid, { ranWithoutTools: true });
    }
    if (kind !== 'go-back') return;
    await mustHaveWayBack(host, move);
    found.set(move.uuid, { copy: await kvmCopyOf(host, move) });
  };
  await pMap(
    moves.filter((move) => uuids.includes(move.uuid) && isPossible(move, kind)),
    check,
    { concurrency: 4 },
  );
  return found;
}

/** Empty if it leaves the list. */
function decided(
  move: KvmMove,
  command: MoveCommand & { kind: MoveDecision },
  stamp: Pick<KvmMove, 'since' | 'by'>,
  { copy, ranWithoutTools }: Checked = {},
): KvmMove[] {
  const { name, phase, was, back } = move;
  if (isUnderWay(move, command.kind)) return [move];
  const notNow = refuse(
    `That is not possible now: ${name} ${phaseWords[phase]}.`,
    'Look at the list of moves.',
  );
  if (!isPossible(move, command.kind)) throw notNow;
  const next = { ...move, ...stamp, error: undefined, stuck: undefined };
  switch (command.kind) {
    case 'switch':
      return [
        {
          ...next,
          phase: 'switching',
          force: command.force,
          ranWithoutTools: (phase === 'switching' && move.ranWithoutTools) || ranWithoutTools,
        },
      ];
    case 'go-back': {
      if (copy === undefined) throw notNow;
      const running = phase === 'starting' ? was?.running : undefined;
      return [{ ...next, phase: 'stopping', back: { step: 'check', copy, running } }];
    }
    case 'cancel':
      if (!isInTransit(move)) return [];
      return [
        back === undefined ? { ...next, phase: 'returning' } : { ...next, back: { ...back, step: 'undo' } },
      ];
    case 'forget':
      return [];
  }
}

/** When a VMware host is removed. Names the VMs that this may leave down. */
export async function dropMovesFrom(host: Host, from: string): Promise<void> {
  const moves = (await kvmMoves.read(host.engine)).moves.filter((move) => move.from === from);
  const restarts = (await pendingRestarts.read(host.engine)).restarts.filter((each) => each.host === from);
  for (const name of new Set([...moves.filter(isInTransit), ...restarts].map((vm) => vm.name)))
    tell(host, `${name} may be down.`, {
      kind: 'cancelled',
      message: `${from} was removed while Minime was moving or restarting it.`,
      remedy: 'Check whether it runs. If not, start or restore it.',
    });
  await dropRestarts(
    host,
    restarts.map(({ uuid }) => uuid),
  );
  if (moves.length > 0)
    await kvmMoves.change(host.engine, (all) => ({ moves: all.moves.filter((move) => move.from !== from) }));
}

async function newMoves(
  host: Host,
  { uuids, to, folder, repository }: MoveCommand & { kind: 'prepare' },
  stamp: Pick<KvmMove, 'since' | 'by'>,
): Promise<KvmMove[]> {
  await mustKeepVmware(host);
  const [settings, kept, { policy }] = await Promise.all([
    vmwareSettings.read(host.engine),
    keptVms(host),
    policyForFailover(host),
  ]);
  if (!(await clusterHosts(host))?.hosts.includes(to))
    throw refuse(`${to} is not a Linux host of this cluster.`, 'Choose one that is.');
  await mustBeBootableRepository(host, repository);
  const ranked = policy.tiers.flatMap(({ vms }) => vms);
  const rankOf = (uuid: string): number => (ranked.includes(uuid) ? ranked.indexOf(uuid) : ranked.length);
  return [...new Set(uuids)]
    .sort((one, other) => rankOf(one) - rankOf(other))
    .map((uuid) => {
      const vm = kept.find((each) => each.uuid === uuid);
      if (vm === undefined)
        throw refuse(`No VMware host has a VM with the UUID ${uuid}.`, 'It may be on KVM already.');
      mustHaveProved(knownHost(settings, vm.host), 'backup');
      const obstacle = vm.findings.find(({ severity }) => severity === 'error');
      if (obstacle !== undefined)
        throw refuse(`${obstacle.title} ${obstacle.cause ?? ''}`.trim(), obstacle.remedy ?? '');
      mustHaveBridges(vm, settings.networks);
      return {
        uuid,
        name: vm.name,
        from: vm.host,
        vmx: vm.vmx,
        to,
        folder,
        repository,
        phase: 'copying',
        ...stamp,
      };
    });
}
