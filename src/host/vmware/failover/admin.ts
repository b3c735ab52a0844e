import type { Rehearsal } from '../../../contract/cluster/drill.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { HostCallParams, HostCallResult } from '../../../contract/host-api/hostProtocol.ts';
import type { Board } from '../../../contract/vmware/board.ts';
import type { KnownVmwareHost } from '../../../contract/vmware/vmwareSettings.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { readSiteStop } from '../../cluster/run-files/siteStop.ts';
import { readVmwareStatus } from '../../cluster/run-files/vmwareStatus.ts';
import { forgetAutostart, hasAutostart } from '../../cluster/vmware-access/autostart.ts';
import { keptVms } from '../../cluster/vmware-access/keptVms.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import { dropRestarts } from '../../cluster/vmware-access/restarts.ts';
import {
  changeHost,
  knownHost,
  mustKeepVmware,
  vmwareSettings,
} from '../../cluster/vmware-access/settings.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../host.ts';
import { getsPasses } from '../../replicas/settings.ts';
import { findingOf } from '../../util/findingOf.ts';
import { mustBeBootableRepository } from '../moves/preconditions.ts';
import { boardOf, keepBoards } from './bmc.ts';
import { giveCommand } from './commands.ts';
import { rehearseLoss } from './rehearse.ts';

const refuse = (message: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'conflict', message, remedy });

const note = async (host: Host, by: string | undefined, text: string): Promise<void> =>
  void (await noteEvent(host, { kind: 'vmware', severity: 'info', by, text }));

async function answers(host: Host, name: string): Promise<boolean> {
  const { ssh, ping } = await withHost(host, name, ({ vmware }) => vmware.signsOfLife());
  return ssh || ping;
}

async function mustBeProtected(host: Host, name: string): Promise<KnownVmwareHost> {
  const known = knownHost(await vmwareSettings.read(host.engine), name);
  if (known.protected !== true) throw refuse(`Failover is off for ${name}.`, 'Protect it first.');
  return known;
}

export async function testBoard(
  host: Host,
  { name, board }: HostCallParams<'vmware.testBoard'>,
): Promise<'on' | 'off'> {
  const power = await host.vmware.powerStatus(board ?? (await boardOf(host, name)));
  if (power === 'off' && (await answers(host, name)))
    throw refuse(
      `That board says that its machine is off, but ${name} answers.`,
      'It belongs to another machine. Check its address.',
    );
  return power;
}

const shown = ({ agent, address, port, user, options }: Board): KnownVmwareHost['board'] => ({
  agent,
  address,
  port,
  user,
  options: options && Object.keys(options),
});

export async function protect(
  host: Host,
  { hosts, boards = {}, by }: HostCallParams<'vmware.protect'>,
): Promise<void> {
  // The stop shuts down the VMs of the hosts that were protected, and only these hosts get them started again.
  if ((await readSiteStop(host))?.isOrdered === true)
    throw new MinimeError({
      kind: 'conflict',
      message: 'The site is shutting down, so the protection of its hosts stays as it is.',
      remedy: 'Change it when the site is on again.',
    });
  const settings = await vmwareSettings.read(host.engine);
  for (const name of [...hosts, ...Object.keys(boards)]) knownHost(settings, name);
  const changes = new Map(Object.entries(boards));
  await Promise.all(
    [...changes].flatMap(([name, board]) => (board === null ? [] : testBoard(host, { name, board }))),
  );
  if (changes.size > 0) await keepBoards(host, boards);
  await vmwareSettings.change(host.engine, (all) => ({
    ...all,
    hosts: all.hosts.map((known) => {
      const board = changes.get(known.name);
      return {
        ...known,
        protected: hosts.includes(known.name) || undefined,
        board: board === undefined ? known.board : board === null ? undefined : shown(board),
      };
    }),
  }));
  await note(
    host,
    by,
    hosts.length === 0 ? 'Failover is off for all ESXi hosts.' : `Failover is on for ${hosts.join(', ')}.`,
  );
}

export async function chooseKvm(
  host: Host,
  { uuids, target, by }: HostCallParams<'vmware.toKvm'>,
): Promise<void> {
  await mustKeepVmware(host);
  const [kept, { networks }] = await Promise.all([keptVms(host), vmwareSettings.read(host.engine)]);
  if (target !== null) {
    if (!(await clusterHosts(host))?.hosts.includes(target.to))
      throw refuse(`${target.to} is not a Linux host of this cluster.`, 'Choose one that is.');
    await mustBeBootableRepository(host, target.repository);
    for (const uuid of uuids) {
      const vm = kept.find((each) => each.uuid === uuid);
      if (vm === undefined)
        throw refuse(`No VMware host has a VM with the UUID ${uuid}.`, 'It may be on KVM already.');
      const group = vm.networks.find((name) => name !== '' && !Object.hasOwn(networks, name));
      if (group !== undefined)
        throw refuse(
          `${vm.name} would have no network on KVM.`,
          `Choose a bridge for its port group "${group}".`,
        );
    }
  }
  await vmwareSettings.change(host.engine, (all) => {
    const others = Object.entries(all.toKvm ?? {}).filter(([uuid]) => !uuids.includes(uuid));
    return {
      ...all,
      toKvm: Object.fromEntries([
        ...others,
        ...(target === null ? [] : uuids.map((uuid) => [uuid, target] as const)),
      ]),
    };
  });
  const names = uuids.map((uuid) => kept.find((vm) => vm.uuid === uuid)?.name ?? uuid);
  await note(host, by, `Failover to KVM is ${target === null ? 'off' : 'on'} for ${names.join(', ')}.`);
}

export async function keepAutostart(
  host: Host,
  { uuid, name }: { uuid: string; name: string },
  keep: boolean,
  by: string | undefined,
): Promise<void> {
  if (keep && (await getsPasses(host, uuid)))
    throw refuse(`ESXi would start ${name} beside its replica.`, 'End its replication first.');
  await vmwareSettings.change(host.engine, ({ keptAutostart = [], ...rest }) => ({
    ...rest,
    keptAutostart: [...keptAutostart.filter((each) => each !== uuid), ...(keep ? [uuid] : [])],
  }));
  await note(host, by, `The autostart of ${name} is ${keep ? 'left to ESXi' : 'no longer left to ESXi'}.`);
}

/** VMware's client shows a held autostart as off, so it cannot end it. */
export async function endHeldAutostart(
  host: Host,
  { vmx, name }: { vmx: string; name: string },
  by: string | undefined,
): Promise<void> {
  if (!(await hasAutostart(host, { vmx, autostart: false })))
    throw refuse(`Minime holds no autostart of ${name}.`, 'If it has one, switch that off in VMware.');
  await forgetAutostart(host, vmx);
  await note(host, by, `${name} no longer starts with its host.`);
}

export async function confirmOff(
  host: Host,
  { target, by }: HostCallParams<'vmware.confirmOff'>,
): Promise<void> {
  await mustBeProtected(host, target);
  if (await answers(host, target))
    throw refuse(`${target} answers, so it is not off.`, 'Switch it off first.');
  await giveCommand(host, { kind: 'off', host: target });
  await noteEvent(host, {
    kind: 'fence-confirmed',
    severity: 'warning',
    host: target,
    by,
    text: `${target} was confirmed to be off.`,
  });
}

export async function planStop(
  host: Host,
  { name, stopped, by }: HostCallParams<'vmware.planStop'>,
): Promise<void> {
  knownHost(await vmwareSettings.read(host.engine), name);
  await changeHost(host, name, { stopped: stopped ? { at: host.clock.now(), by } : undefined });
  await note(host, by, `The planned stop of ${name} has ${stopped ? 'begun' : 'ended'}.`);
}

/** The VMs that stay down. */
export async function vmsDown(host: Host): Promise<{ uuid: string; name: string }[]> {
  await mustKeepVmware(host);
  return (await readVmwareStatus(host)).problems.flatMap(({ down = [] }) => down);
}

export async function decideDown(
  host: Host,
  { uuids, what, by }: HostCallParams<'vmware.decide'>,
): Promise<void> {
  const down = (await vmsDown(host)).filter(({ uuid }) => uuids.includes(uuid));
  if (uuids.some((uuid) => !down.some((vm) => vm.uuid === uuid)))
    throw new MinimeError({
      kind: 'not-found',
      message: 'One of these is not a VM of an ESXi host that stays down.',
      remedy: 'Look at the problems again.',
    });
  if (what === 'leave-off') await dropRestarts(host, uuids);
  await giveCommand(host, { kind: what, uuids });
  const text = `${down.map(({ name }) => name).join(', ')}: ${what === 'try-again' ? 'start requested' : 'left off'}.`;
  await noteEvent(host, { kind: 'vm-decided', severity: 'info', by, text });
}

export async function rehearseEsxi(host: Host, target: string): Promise<Rehearsal> {
  await mustKeepVmware(host);
  const known = await mustBeProtected(host, target);
  const { keeper = { hosts: [], progress: {} }, problems } = await readVmwareStatus(host);
  const { vms, plan } = await rehearseLoss(host, keeper, target);
  const began = host.clock.elapsed();
  const board =
    known.board === undefined
      ? []
      : await testBoard(host, { name: target }).then(
          () => [],
          (error: unknown) => [findingOf(error, { id: 'drill-no-fencing', severity: 'error', host: target })],
        );
  const off =
    keeper.hosts.find(({ name }) => name === target)?.state?.vms.filter(({ power }) => power !== 'on') ?? [];
  return {
    target,
    by: await nodeNameOf(host),
    at: host.clock.now(),
    vms,
    notWanted: off.length,
    plan,
    took: { survey: 0, disk: 0, checks: Math.round(host.clock.elapsed() - began) },
    findings: [
      ...board,
      ...problems.filter(
        ({ id, host: about }) =>
          about === target &&
          ['vmware-keeper-inside', 'vmware-stop-planned', 'vmware-no-point', 'vmware-host-silent'].includes(
            id,
          ),
      ),
    ],
  };
}

export async function beginEsxiDrill(
  host: Host,
  { target, by, expected }: HostCallParams<'vmware.drill'>,
  signal: AbortSignal,
): Promise<HostCallResult<'vmware.drill'>> {
  const obstacle = (await rehearseEsxi(host, target)).findings.find(({ id }) => id !== 'vmware-no-point');
  if (obstacle !== undefined) throw refuse(obstacle.title, obstacle.remedy ?? 'Remove that cause first.');
  if ((await mustBeProtected(host, target)).board === undefined)
    throw refuse(`${target} has no management board.`, 'Enter its board, or cut its power by hand.');
  const board = await boardOf(host, target);
  const began = host.clock.elapsed();
  await giveCommand(host, {
    kind: 'drill',
    host: target,
    drill: { by, at: Math.floor(host.clock.now()), expected },
  });
  await noteEvent(host, {
    kind: 'drill',
    severity: 'warning',
    host: target,
    by,
    text: `A fire drill began: the power of ${target} is cut.`,
  });
  const problem = await host.vmware.fence(board, signal).then(
    () => undefined,
    (error: unknown) => findingOf(error, { id: 'drill-no-fencing', severity: 'error', host: target }),
  );
  if (problem !== undefined && !signal.aborted) await giveCommand(host, { kind: 'drill', host: target });
  return { ok: problem === undefined, seconds: (host.clock.elapsed() - began) / 1000, problem };
}
