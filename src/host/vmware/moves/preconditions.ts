import { isVaultPlace } from '../../../contract/backups/vault.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import type { VmwareHostView } from '../../../contract/host-api/vmwareSection.ts';
import { readBackupSettings } from '../../backup/schedule/settings.ts';
import { readVmwareStatus } from '../../cluster/run-files/vmwareStatus.ts';
import { diskFilesOf } from '../../cluster/vmware-access/diskFiles.ts';
import { lastStateOf } from '../../cluster/vmware-access/lastState.ts';
import { withHost } from '../../cluster/vmware-access/reach.ts';
import { vmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { mustAcceptVms, mustBeTheVm } from '../../copies/gate.ts';
import { type Located, locateCopies } from '../../copies/locate.ts';
import { mustHaveNoOrder } from '../../copies/order.ts';
import { leftWithHost } from '../../copies/replaceable.ts';
import { clusterHosts, type Host } from '../../host.ts';
import { standingOf, vmwareCopyId } from '../../store/register/entry.ts';
import { readEntry } from '../../store/register/register.ts';
import { mayRunThere } from '../../store/voters.ts';
import { isKvmCopy, vmxToSwitch } from './record.ts';

/* These checks run when a command is given, and again before the VM is shut down, perhaps hours later. */

export const refuse = (message: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'conflict', message, remedy });

/** A VM reaches KVM by running straight from its restore point. */
export async function mustBeBootableRepository(host: Host, repository: string): Promise<void> {
  const found = (await readBackupSettings(host)).settings.repositories.find(
    ({ name }) => name === repository,
  );
  if (found === undefined)
    throw refuse(
      `There is no backup repository ${repository}.`,
      'The disks reach KVM through one. Add it under Backups.',
    );
  if (isVaultPlace(found.folder))
    throw refuse(
      `${repository} is a vault, and no VM can run straight from one.`,
      'Choose a backup repository.',
    );
}

export async function repositoryOf({ host, move }: { host: Host; move: KvmMove }): Promise<string> {
  const found = (await readBackupSettings(host)).settings.repositories.find(
    ({ name }) => name === move.repository,
  );
  if (found !== undefined) return found.folder;
  throw new MinimeError({
    kind: 'not-found',
    message: `There is no backup repository ${move.repository} any more.`,
    remedy: 'Begin the move again, with another one.',
  });
}

export function mustHaveBridges(vm: { name: string; networks: readonly string[] }, bridges: object): void {
  const network = vm.networks.find((name) => name !== '' && !Object.hasOwn(bridges, name));
  if (network !== undefined)
    throw refuse(
      `${vm.name} would have no network on KVM.`,
      `Choose a bridge for its port group "${network}".`,
    );
}

/** Silent ones with their last state. Empty unless this host is the keeper. */
async function vmwareHosts(host: Host): Promise<VmwareHostView[]> {
  const [{ keeper }, { hosts }] = await Promise.all([
    readVmwareStatus(host),
    vmwareSettings.read(host.engine),
  ]);
  return (keeper?.hosts ?? []).filter((view) => hosts.some(({ name }) => name === view.name));
}

/** ESXi's autostart reads no record, and once the VM is on KVM no lock guards its old files. */
function autostartElsewhere(hosts: readonly VmwareHostView[], move: KvmMove): MinimeError | undefined {
  const other = hosts.find(
    ({ name, state }) =>
      name !== move.from &&
      state?.vms.some(({ uuid, vmx, autostart }) => autostart && (vmx === move.vmx || uuid === move.uuid)),
  );
  return (
    other &&
    refuse(
      `${other.name} would start the old files of ${move.name} when it boots: its autostart is on there.`,
      other.silent === undefined
        ? `Before the switch, unregister it on ${other.name}.`
        : `Before the switch, bring ${other.name} back. If it will never boot again, remove it from Minime (vmcl vmware remove --force).`,
    )
  );
}

/** What the admin should know before the switch. */
export async function notesOnOtherHosts(host: Host, move: KvmMove): Promise<string[]> {
  const hosts = await vmwareHosts(host);
  const obstacle = autostartElsewhere(hosts, move)?.info;
  return [
    ...(obstacle === undefined ? [] : [`Found while it was copied: ${obstacle.message} ${obstacle.remedy}`]),
    ...hosts
      .filter(({ state }) => state === undefined)
      .map(
        ({ name }) =>
          `${name} has not reported its VMs. If it has this one with autostart, it starts the old files when it boots.`,
      ),
  ];
}

function mustKnowAllLinuxHosts({ name }: KvmMove, { silent: [first] }: Located, consequence: string): void {
  if (first !== undefined) throw mayRunThere(name, first.host, first.cause, consequence);
}

/** Rejects with what keeps the VM from starting on KVM, or would make it run twice. */
export async function mustBeSwitchable(host: Host, move: KvmMove): Promise<void> {
  const { uuid, name, from, to } = move;
  const [found, hosts, cluster, { networks }] = await Promise.all([
    locateCopies(host, uuid),
    vmwareHosts(host),
    clusterHosts(host),
    vmwareSettings.read(host.engine),
    repositoryOf({ host, move }),
    mustHaveNoOrder(host, move),
    mustAcceptVms(host, name, to),
  ]);
  if (!cluster?.hosts.includes(to) || found.off.includes(to) || found.silent.some((each) => each.host === to))
    throw refuse(
      `${to} does not answer or has left the cluster, so ${name} is not switched.`,
      'Bring it back, or begin the move again with another host.',
    );
  mustKnowAllLinuxHosts(move, found, 'it is not switched');
  const source = hosts.find((each) => each.name === from);
  if (source?.silent !== undefined)
    throw refuse(
      `${from} does not answer, so ${name} is not switched.`,
      'Bring it back, or cancel the move and restore the VM.',
    );
  const vm = source?.state?.vms.find((each) => each.uuid === uuid && each.outdated !== true);
  if (vm !== undefined) mustHaveBridges(vm, networks);
  const own = vmwareCopyId(vm?.vmx ?? (await vmxToSwitch(host, move)));
  const entry = await mustBeTheVm(host, move, { id: own, host: from }, 'switched');
  const other = found.copies.find(
    ({ id, power, silent }) =>
      id !== own && (standingOf(entry, id) !== 'outdated' || (power === 'on' && silent !== true)),
  );
  if (other !== undefined)
    throw refuse(
      `${other.host} has another copy of ${name}, so it is not switched.`,
      'Shut down and remove the one that you do not need.',
    );
  const obstacle = autostartElsewhere(hosts, move);
  if (obstacle !== undefined) throw obstacle;
}

/** Rejects unless the old VM can be started in place of the one on KVM. Resolves with where its copies are. */
export async function mustHaveWayBack(host: Host, move: KvmMove): Promise<Located> {
  const { name, from, vmx } = move;
  await withHost(host, from, async (reached) => {
    const { maintenance, vms } = await reached.vmware.state();
    if (maintenance) throw new MinimeError({ kind: 'conflict', message: `${from} is in maintenance mode.` });
    // The files of a VM that runs are there, and may be locked.
    if (!vms.some((vm) => vm.vmx === vmx && vm.valid && vm.power === 'on')) await diskFilesOf(reached, move);
  }).catch((error: unknown) => {
    const { message, cause = '' } = toErrorInfo(error);
    throw new MinimeError({
      kind: 'conflict',
      message: `${name} cannot go back to ${from}.`,
      cause: `${message} ${cause}`.trim(),
      remedy: `Repair that and try again. If ${from} or the old files are gone for good, remove the move from the list. A restore point from before the move can be restored to any VMware host.`,
    });
  });
  const [found] = await Promise.all([locateCopies(host, move.uuid), mustHaveNoOrder(host, move)]);
  mustKnowAllLinuxHosts(move, found, 'it does not go back');
  // Release 0.3.0 undefines the VM as soon as its move is in the phase `stopping`.
  if (found.notUpdated.length > 0 && move.phase !== 'stopping' && move.phase !== 'returning')
    throw refuse(
      `${name} cannot go back while ${found.notUpdated.join(', ')} has an older host program.`,
      'Choose Update host program first.',
    );
  const gone = await leftWithHost(host, move, await readEntry(host, move), found);
  if (gone !== undefined)
    throw refuse(
      `${name} cannot go back to ${from}: it may run on ${gone}, which has left the cluster.`,
      `Make sure that it stays off there. Then remove the move from the list, and restore it, or register ${vmx} and make that copy the VM.`,
    );
  const other = found.copies.find(
    (copy) =>
      !isKvmCopy(copy) &&
      copy.power === 'on' &&
      copy.silent !== true &&
      (copy.host !== from || copy.id !== vmwareCopyId(vmx)),
  );
  if (other !== undefined)
    throw refuse(
      `${name} cannot go back to ${from}: a copy of it runs on ${other.host}.`,
      'Shut that one down first.',
    );
  return found;
}

export async function runsWithoutTools(host: Host, move: KvmMove): Promise<boolean> {
  const { state } =
    (await vmwareHosts(host)).find(({ name }) => name === move.from) ??
    (await lastStateOf(host, move.from)) ??
    {};
  return (
    state?.vms.some(({ vmx, power, hasTools }) => vmx === move.vmx && power === 'on' && !hasTools) === true
  );
}
