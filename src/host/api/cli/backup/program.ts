import { setPriority } from 'node:os';
import type { Command } from 'commander';
import { linuxPlatform } from '../../../backup/worker/platform.ts';
import type { BackupContext } from './context.ts';
import { addRunCommands } from './runCommands.ts';

const niceness = 10;

export interface BackupProgram {
  /** `onlyRun`: adds only those that make backups. */
  addCommands(backup: Command, onlyRun: boolean): Promise<void>;
  /** Serves the repository on a backup disk that this host holds to another host, which has connected for it. */
  serveDisk(name: string): Promise<void>;
}

/** The host program loads this only when it needs backups. */
export function backupProgram({
  host,
  ...context
}: Omit<BackupContext, 'platform'> & { host: BackupContext['platform']['host'] }): BackupProgram {
  const platform = linuxPlatform(host, context.runner);
  return {
    addCommands: async (backup, onlyRun) => {
      addRunCommands(backup, { platform, ...context });
      if (onlyRun) return;
      (await import('./commands.ts')).addOtherCommands(backup, { platform, ...context });
    },
    serveDisk: async (name) => {
      // sshd, through which other hosts connect, has a higher priority than VMs. Backups must have a lower
      // one.
      setPriority(niceness);
      const { input, output } = context.terminal;
      const { openHeld } = await import('../../../backup/targets/cluster-disk/openHeld.ts');
      const { serveRepository } = await import('../../../backup/targets/remote/serveRepository.ts');
      await serveRepository(() => openHeld(host, platform.images, name), input, output);
    },
  };
}
