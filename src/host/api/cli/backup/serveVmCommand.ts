import type { Command } from 'commander';
import { serveVm } from '../../../backup/restore/kvm/served/serveVm.ts';
import { exitCodes } from '../exitCodes.ts';
import type { BackupContext } from './context.ts';

/**
 * `vmcl backup serve-vm`: `minime-restore-points@.service` runs it for each disk of a restore point that a VM
 * reads. Its standard input and output are the connection to QEMU.
 */
export function addServeVmCommand(backup: Command, { platform, terminal, finish }: BackupContext): void {
  const command = backup
    .command('serve-vm', { hidden: true })
    .description('serve a disk of a restore point to a VM; run by systemd');
  command.action(async () => {
    await serveVm(platform, terminal).catch((error: unknown) => {
      // Usually no failure: QEMU ends without notice, since libvirt kills it.
      platform.host.log.info({ error }, 'the connection of a VM to its restore point has ended');
    });
    finish(exitCodes.done);
  });
}
