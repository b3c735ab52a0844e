import { MinimeError } from '../../../contract/errors.ts';
import type { KvmMove, MoveOrder, MovePhase } from '../../../contract/host-api/kvmMove.ts';
import { readBackupSettings } from '../../backup/schedule/settings.ts';
import { noteEvent } from '../../history/note.ts';
import { clusterHosts, type Host } from '../../host.ts';
import { policyForFailover } from '../../policy/policyInForce.ts';
import { keptVms } from '../hosts/keptVms.ts';
import { mustHaveProved } from '../hosts/reach.ts';
import { knownHost, kvmMoves, mustKeepVmware, vmwareSettings } from '../hosts/settings.ts';

type Decision = Exclude<MoveOrder['kind'], 'prepare'>;

/** What each decision makes of a move in each phase. Null: it leaves the list. `same`: the decision came twice. */
const outcomes: Record<Decision, Partial<Record<MovePhase, MovePhase | null | 'same'>>> = {
  switch: { ready: 'switching', switching: 'switching', starting: 'same', moved: 'same' },
  cancel: { copying: null, ready: null, failed: null, switching: 'returning', returning: 'same' },
  'go-back': { moved: 'stopping', stopping: 'same', returning: 'same' },
  forget: { moved: null, failed: null },
};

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

const orderWords: Record<MoveOrder['kind'], string> = {
  prepare: 'Copying to KVM began',
  switch: 'The switch to KVM was ordered',
  cancel: 'The move to KVM was cancelled',
  'go-back': 'The way back to VMware was ordered',
  forget: 'The move to KVM was dropped from the list',
};

const refuse = (message: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'conflict', message, remedy });

/** Takes an admin's order for all its VMs, or for none. The agents carry it out. */
export async function orderMoves(host: Host, order: MoveOrder, by: string | undefined): Promise<void> {
  const stamp = { since: host.clock.now(), by };
  const added = order.kind === 'prepare' ? await newMoves(host, order, stamp) : [];
  let names: string[] = [];
  await kvmMoves.change(host.engine, ({ moves }) => {
    const chosen = moves.filter(({ uuid }) => order.uuids.includes(uuid));
    names = (order.kind === 'prepare' ? added : chosen).map(({ name }) => name);
    if (order.kind !== 'prepare') {
      if (chosen.length < new Set(order.uuids).size)
        throw refuse('One of these VMs is not being moved.', 'Look at the list of moves.');
      return { moves: moves.flatMap((move) => (chosen.includes(move) ? decided(move, order, stamp) : move)) };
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
    text: `${orderWords[order.kind]}: ${names.join(', ')}.`,
  });
}

function decided(
  move: KvmMove,
  order: MoveOrder & { kind: Decision },
  stamp: Pick<KvmMove, 'since' | 'by'>,
): KvmMove[] {
  const phase = outcomes[order.kind][move.phase];
  if (phase === undefined)
    throw refuse(
      `That is not possible now: ${move.name} ${phaseWords[move.phase]}.`,
      'Look at the list of moves.',
    );
  if (phase === 'same') return [move];
  // Its switch has not begun, so there is nothing to undo.
  if (phase === null || (phase === 'returning' && move.was === undefined)) return [];
  const force = order.kind === 'switch' ? { force: order.force } : {};
  return [{ ...move, ...stamp, ...force, phase, error: undefined, stuck: undefined }];
}

async function newMoves(
  host: Host,
  { uuids, to, folder, repository }: MoveOrder & { kind: 'prepare' },
  stamp: Pick<KvmMove, 'since' | 'by'>,
): Promise<KvmMove[]> {
  await mustKeepVmware(host);
  const [settings, kept, backups, { policy }] = await Promise.all([
    vmwareSettings.read(host.engine),
    keptVms(host),
    readBackupSettings(host),
    policyForFailover(host),
  ]);
  if (!(await clusterHosts(host))?.hosts.includes(to))
    throw refuse(`${to} is not a Linux host of this cluster.`, 'Choose one that is.');
  if (!backups.settings.repositories.some(({ name }) => name === repository))
    throw refuse(
      `There is no backup repository ${repository}.`,
      'A move copies the disks through one. Add it under Backups.',
    );
  const order = policy.tiers.flatMap(({ vms }) => vms);
  const rankOf = (uuid: string): number => (order.includes(uuid) ? order.indexOf(uuid) : order.length);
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
      const network = vm.networks.find((name) => name !== '' && !Object.hasOwn(settings.networks, name));
      if (network !== undefined)
        throw refuse(
          `${vm.name} would have no network on KVM.`,
          `Choose a bridge for its port group "${network}".`,
        );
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
