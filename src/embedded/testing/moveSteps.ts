import type { ErrorInfo } from '../../contract/errors.ts';
import type { KvmMove, MoveCommand } from '../../contract/host-api/kvmMove.ts';
import type { VmwareAction } from '../../contract/host-api/vmwareCalls.ts';
import { kvmMoves } from '../../host/cluster/vmware-access/settings.ts';
import { actOnVmware } from '../../host/vmware/actions.ts';
import { chooseKvm, protect } from '../../host/vmware/failover/admin.ts';
import { giveMoveCommand } from '../../host/vmware/moves/commands.ts';
import { uuidOf } from '../description.ts';
import { type VmwareSite, vmFolder } from './vmwareSite.ts';

export const web = { name: 'web', host: 'e1', autostart: true };
export const small = { diskBytes: 2 ** 20 };
export const localStores = [
  { name: 'local', hosts: ['e1'] },
  { name: 'local2', hosts: ['e2'] },
];
const target = { to: 'n2', folder: vmFolder, repository: 'Main' };
export const prepare = { kind: 'prepare', ...target };

export const order = (site: VmwareSite, what: object, vms = ['web'], host = 'n1'): Promise<void> =>
  site.outcome(giveMoveCommand(site.host(host), { ...what, uuids: vms.map(uuidOf) } as MoveCommand, 'admin'));

export async function ready(site: VmwareSite, vms = ['web']): Promise<void> {
  await order(site, prepare, vms);
  for (const vm of vms) await site.phase(vm, 'ready');
}

export async function moved(site: VmwareSite, vm = 'web'): Promise<void> {
  await ready(site, [vm]);
  await order(site, { kind: 'switch' }, [vm]);
  await site.phase(vm, 'moved');
  await watched(site, 30);
}

/** Stops at once, since some steps take less than a second. */
export async function untilMove(site: VmwareSite, test: (move: KvmMove) => boolean): Promise<void> {
  for (let polls = 0; polls < 20_000; polls++) {
    if ((await site.outcome(kvmMoves.read(site.host().engine))).moves.some(test)) return;
    await watched(site, 0.02);
  }
  throw new Error('no move comes to that');
}

/** Resolves with the refusal, if any. */
export const act = async (
  site: VmwareSite,
  host: string,
  action: VmwareAction,
): Promise<ErrorInfo | undefined> =>
  (await site.outcome(actOnVmware(site.host(), { host, uuids: [uuidOf('web')], action })))[0]?.problem;

export async function protectHosts(site: VmwareSite, hosts = ['e1', 'e2']): Promise<void> {
  const boards = Object.fromEntries(hosts.map((name) => [name, site.esxi.boardOf(name)]));
  await site.outcome(protect(site.host(), { hosts, boards }));
  await site.wait(10);
}

export async function allowKvm(site: VmwareSite, vm = 'web'): Promise<void> {
  await site.backUp(vm);
  await site.outcome(chooseKvm(site.host(), { uuids: [uuidOf(vm)], target }));
  await site.wait(15);
}

/** Everywhere, on VMware and on KVM. */
export const runsOn = (site: VmwareSite, vm = 'web'): string[] => [
  ...site.esxi.runsOn(vm),
  ...site.cluster.guests.all().flatMap(({ name, holder }) => (name === vm ? (holder?.boot.host ?? []) : [])),
];

export const definedOn = (site: VmwareSite): string[] =>
  [...site.cluster.hosts].flatMap(([name, { domains }]) => (domains.has(uuidOf('web')) ? name : []));

/** Lets time pass, and fails if web ever runs twice. */
export const watched = (site: VmwareSite, seconds: number): Promise<void> =>
  site.wait(seconds, () => {
    if (runsOn(site).length > 1) throw new Error(`web runs on ${runsOn(site).join(' and ')}`);
    return false;
  });
