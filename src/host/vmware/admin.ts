import { MinimeError } from '../../contract/errors.ts';
import type { HostCallParams } from '../../contract/host-api/hostProtocol.ts';
import { firstOf } from '../../util/words.ts';
import { noteEvent } from '../cluster/history/note.ts';
import { notify } from '../cluster/notify/send.ts';
import { heldAutostarts } from '../cluster/vmware-access/autostart.ts';
import { ownFolders } from '../cluster/vmware-access/cleanUp.ts';
import { lastStateOf } from '../cluster/vmware-access/lastState.ts';
import { ownSnapshots } from '../cluster/vmware-access/ownThings.ts';
import { loginOf, type Reached, withHost } from '../cluster/vmware-access/reach.ts';
import { changeHost, knownHost, kvmMoves, vmwareSettings } from '../cluster/vmware-access/settings.ts';
import { clusterHosts, type Host, nodeNameOf } from '../host.ts';
import type { VmwareHost } from '../ports/vmware.ts';
import { uuidOfFolder } from '../replicas/onDatastore.ts';
import { replicaSettings } from '../replicas/settings.ts';
import { isOutdatedOnVmware } from '../store/register/entry.ts';
import { knownCopies } from '../store/register/entryFiles.ts';
import { keepBoards } from './failover/bmc.ts';
import { dropMovesFrom } from './moves/commands.ts';

export const vmwareKey = async (host: Host): Promise<string> => host.vmware.publicKey(await loginOf(host));

/** The host must have the key of `vmwareKey`. It is added only once its API has answered. */
export async function addVmwareHost(
  host: Host,
  { host: address, by }: HostCallParams<'vmware.add'>,
): Promise<void> {
  const { name } = address;
  const { hosts } = await vmwareSettings.read(host.engine);
  const same = hosts.find(({ hostKey }) => hostKey === address.hostKey);
  if (same !== undefined && same.name !== name)
    throw taken(`This host is in the cluster already, as ${same.name}.`, 'Use that name.');
  if ((await clusterHosts(host))?.hosts.includes(name))
    throw taken(`A Linux host is called ${name}.`, 'Choose another name.');
  const other = hosts.find(
    (each) => each.name === name && each.hostKey !== address.hostKey && each.address !== address.address,
  );
  if (other !== undefined)
    throw taken(
      `The VMware host at ${other.address} is called ${name}.`,
      'Choose another name, or remove that one first.',
    );
  const setUp = ({ vmware }: Reached): ReturnType<VmwareHost['setUp']> =>
    vmware.setUp().catch(async (error: unknown) => {
      // The account may exist already, and nobody would know of it.
      if (!hosts.some((each) => each.name === name)) await vmware.tearDown().catch(() => undefined);
      throw error;
    });
  const pinned = { ...address, ...(await withHost(host, address, setUp)) };
  const { product, version } = await withHost(host, pinned, ({ vmware }) => vmware.state());
  const self = await nodeNameOf(host);
  const added = { ...pinned, workstation: address.workstation, setUpAt: host.clock.now() };
  await vmwareSettings.change(host.engine, (settings) => ({
    ...settings,
    home: settings.hosts.length === 0 ? self : settings.home,
    hosts: settings.hosts.some((each) => each.name === name)
      ? settings.hosts.map((each) => (each.name === name ? { ...each, ...added } : each))
      : [...settings.hosts, added],
  }));
  await noteEvent(host, {
    kind: 'vmware',
    severity: 'info',
    by,
    text: `${name} (${product} ${version}) was set up.`,
  });
}

export async function removeVmwareHost(
  host: Host,
  { name, force = false, by }: HostCallParams<'vmware.remove'>,
): Promise<void> {
  const { moves } = await kvmMoves.read(host.engine);
  const moving = moves.find(({ from, phase }) => from === name && phase !== 'moved' && phase !== 'failed');
  if (moving !== undefined && !force)
    throw taken(`${moving.name} is being moved from ${name}.`, 'Finish or cancel that first.');
  const known = knownHost(await vmwareSettings.read(host.engine), name);
  if (known.protected === true && !force)
    throw taken(
      `Failover is on for ${name}.`,
      'Switch it off first, so that its VMs get their autostart back.',
    );
  if (known.protected === true) await changeHost(host, name, { protected: undefined });
  if (known.board !== undefined) await keepBoards(host, { [name]: null });
  const vms = (await lastStateOf(host, name))?.state.vms ?? [];
  const isUndone = await withHost(host, known, undo).then(
    () => true,
    (error: unknown) => (force ? false : Promise.reject(error as Error)),
  );
  await dropMovesFrom(host, name);
  await vmwareSettings.change(host.engine, (settings) => ({
    ...settings,
    hosts: settings.hosts.filter((each) => each.name !== name),
  }));
  const text = `${name} was removed.${isUndone ? '' : " It still has Minime's key and account."}`;
  const held = isUndone ? [] : (await heldAutostarts.read(host.engine)).vms;
  const lacking = vms
    .filter((vm) => !vm.autostart && held.some(({ vmx }) => vmx === vm.vmx))
    .map((vm) => vm.name);
  const details =
    lacking.length === 0
      ? undefined
      : [
          `The autostart of ${firstOf(lacking, 100)} stays off there. Switch it on in VMware for those that were not restored elsewhere.`,
        ];
  await noteEvent(host, { kind: 'vmware', severity: isUndone ? 'info' : 'warning', by, text, details });
  if (details !== undefined) await notify(host, { kind: 'vmware', title: text, lines: details });
}

const autostartPatienceMs = 45_000;

/** Waits, for as long as the keeper gets on with it, until VMs have their autostart back and outdated copies have none. */
async function awaitAutostarts({ host, known, vmware }: Reached): Promise<void> {
  let progress = { left: Number.POSITIVE_INFINITY, at: 0 };
  for (;;) {
    const [state, held, copies] = await Promise.all([
      vmware.state(),
      heldAutostarts.read(host.engine),
      knownCopies(host),
    ]);
    const left = state.vms
      .filter(
        (vm) =>
          vm.valid &&
          (isOutdatedOnVmware(copies, vm) ? vm.autostart : held.vms.some(({ vmx }) => vmx === vm.vmx)),
      )
      .map(({ name }) => name);
    if (left.length === 0) return;
    if (left.length < progress.left) progress = { left: left.length, at: host.clock.elapsed() };
    if (host.clock.elapsed() - progress.at > autostartPatienceMs)
      throw new MinimeError({
        kind: 'busy',
        message: `Minime still has to set the autostart of ${firstOf(left, 10)} on ${known.name}.`,
        remedy:
          'Fix the problems of that host, and try again. Or remove it by force, and set it in the Host Client.',
      });
    await host.clock.sleep(1000);
  }
}

/** Afterwards nobody could remove what is left. */
async function undo(reached: Reached): Promise<void> {
  const { vmware, known, prefix } = reached;
  await awaitAutostarts(reached);
  const state = await vmware.state();
  const busy = state.vms.find((vm) => ownSnapshots(prefix, vm).length > 0 || vm.vmx.includes(`/${prefix}`));
  const left = busy === undefined ? [] : [busy.name];
  left.push(...(await ownFolders(reached, state)));
  const { vmware: wishes } = await replicaSettings(reached.host);
  const replicated = left.flatMap((folder) => wishes?.[uuidOfFolder(folder) ?? '']?.name ?? []);
  if (replicated.length > 0)
    throw new MinimeError({
      kind: 'conflict',
      message: `${known.name} keeps a replica of ${firstOf(replicated, 10)}.`,
      remedy: 'Delete those replicas, or choose another host for them. Try again some minutes later.',
    });
  if (left.length > 0) {
    throw new MinimeError({
      kind: 'busy',
      message: `Minime is working on ${known.name}, or cleaning up there: ${left.join(', ')}.`,
      remedy:
        'Try again when its backups, restores and probe have ended. A deleted replica takes some minutes to go.',
    });
  }
  await vmware.tearDown();
}

export async function askForProbe(host: Host, name: string): Promise<void> {
  knownHost(await vmwareSettings.read(host.engine), name);
  await changeHost(host, name, { probeWanted: true });
}

export async function setNetworks(
  host: Host,
  { networks }: HostCallParams<'vmware.networks'>,
): Promise<void> {
  await vmwareSettings.change(host.engine, (settings) => ({
    ...settings,
    networks: Object.fromEntries(
      Object.entries({ ...settings.networks, ...networks }).flatMap(([name, to]) =>
        to === null ? [] : [[name, to]],
      ),
    ),
  }));
}

const taken = (message: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'conflict', message, remedy });
