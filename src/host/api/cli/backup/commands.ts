import { setPriority } from 'node:os';
import type { Command } from 'commander';
import { isVaultPlace, vaultNameOf } from '../../../../contract/backups/vault.ts';
import { bulkPace } from '../../../backup/images/paces.ts';
import { openGuestFiles } from '../../../backup/restore/files/openGuestFiles.ts';
import { openHeld } from '../../../backup/targets/cluster-disk/openHeld.ts';
import { findSource } from '../../../backup/targets/findPoints.ts';
import { linuxPlatform } from '../../../backup/worker/platform.ts';
import type { Runner } from '../../../ports/runner.ts';
import { untilStopped } from '../untilStopped.ts';
import type { HostContext } from './context.ts';
import { addCopyCommand } from './copyCommand.ts';
import { addBackupDiskCommands } from './diskCommands.ts';
import { addFilesCommand } from './filesCommand.ts';
import { addBrowseCommand, addServeVmCommand, addWorkCommand } from './hiddenCommands.ts';
import { addHookCommands } from './hookCommands.ts';
import { addImportCommand } from './importCommand.ts';
import { addPointCommands } from './pointCommands.ts';
import { addRemoteCommands } from './remoteCommands.ts';
import { addRepositoryCommands } from './repositoryCommands.ts';
import { addRestoreCommands } from './restoreCommands.ts';
import { addRunCommands } from './runCommands.ts';
import { addBackupSettings } from './settingsCommand.ts';
import { addBackupTasks } from './taskCommands.ts';
import { addVaultCommands } from './vaultCommands.ts';

type LinuxContext = HostContext & { runner: Runner };

/** `vmcl backup …` */
export function addBackupCommands(backup: Command, linux: LinuxContext): void {
  const { host, runner } = linux;
  const context = { ...linux, platform: linuxPlatform(host, runner) };
  const all = [
    addBackupSettings,
    addBackupTasks,
    addHookCommands,
    addBackupDiskCommands,
    addRunCommands,
    addPointCommands,
    addRepositoryCommands,
    addFilesCommand,
    addCopyCommand,
    addVaultCommands,
    addRestoreCommands,
    addRemoteCommands,
    addServeVmCommand,
    addWorkCommand,
  ];
  for (const add of all) add(backup, context);
  const open = openGuestFiles(runner, host.machine);
  // A signal does not end it immediately: it first stops its appliance and servers.
  addBrowseCommand(backup, context, (where, signal) =>
    untilStopped(async () => open({ ...(await findSource(context.platform, where)), signal })),
  );
}

/** `vmcl import`, which is made of the same parts. */
export const addImport = (program: Command, linux: LinuxContext): void =>
  addImportCommand(program, { ...linux, platform: linuxPlatform(linux.host, linux.runner) });

/** Serves the repository on a backup disk that this host holds to another host, which has connected for it. */
export async function serveBackupDisk(
  { host, runner, terminal }: LinuxContext,
  name: string | { replicasOf: string },
): Promise<void> {
  const { input, output } = terminal;
  // sshd names the address of the other host first.
  const from = process.env.SSH_CONNECTION?.split(' ')[0];
  const pace = from === undefined ? undefined : bulkPace(host, runner, from);
  if (typeof name !== 'string') {
    setPriority(0);
    return await (await import('../../../backup/targets/replica/receiver.ts')).serveReplicas(
      linuxPlatform(host, runner),
      name.replicasOf,
      { input, output, pace },
    );
  }
  // sshd, through which other hosts connect, has a higher priority than VMs. Backups must have a lower one.
  setPriority(10);
  if (isVaultPlace(name))
    return await (await import('../../../backup/targets/vault/openStore.ts')).serveUsbDisk(
      host,
      vaultNameOf(name),
      { input, output, pace },
    );
  const { images } = linuxPlatform(host, runner);
  const { serveRepository } = await import('../../../backup/targets/remote/serveRepository.ts');
  await serveRepository(() => openHeld(host, images, name), input, output, pace);
}
