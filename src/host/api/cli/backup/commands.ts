import type { Command } from 'commander';
import { openGuestFiles } from '../../../backup/restore/files/openGuestFiles.ts';
import { findSource } from '../../../backup/targets/findPoints.ts';
import { untilStopped } from '../untilStopped.ts';
import { addBootCommand } from './bootCommand.ts';
import { addBrowseCommand } from './browseCommand.ts';
import type { BackupContext } from './context.ts';
import { addCopyCommand } from './copyCommand.ts';
import { addFilesCommand } from './filesCommand.ts';
import { addFinishCommand } from './finishCommand.ts';
import { addWorkCommand } from './hiddenCommands.ts';
import { addPointCommands } from './pointCommands.ts';
import { addRemoteCommands } from './remoteCommands.ts';
import { addRepositoryCommands } from './repositoryCommands.ts';
import { addRestoreCommand } from './restoreCommands.ts';
import { addServeVmCommand } from './serveVmCommand.ts';

/** `vmcl backup …`, except those that make backups. */
export function addOtherCommands(backup: Command, context: BackupContext): void {
  addPointCommands(backup, context);
  addRepositoryCommands(backup, context);
  addFilesCommand(backup, context);
  const open = openGuestFiles(context.runner, context.platform.host.machine);
  // A signal does not end it immediately: it first stops its appliance and servers.
  addBrowseCommand(backup, context, (where, signal) =>
    untilStopped(async () => open({ ...(await findSource(context.platform, where)), signal })),
  );
  addCopyCommand(backup, context);
  addRestoreCommand(backup, context);
  addFinishCommand(backup, context);
  addBootCommand(backup, context);
  addRemoteCommands(backup, context);
  addServeVmCommand(backup, context);
  addWorkCommand(backup, context);
}
