import { MinimeError } from '../../../../contract/errors.ts';
import { backupJobOf, backupMark, endBackupJob } from '../../../adapters/linux/libvirt/backupJob.ts';
import { ColdBackupMark } from '../../../adapters/linux/libvirt/coldBackup.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import type { Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';

/**
 * Ends Minime's backups of the VMs of this host, or of one VM (name or UUID), even if the process
 * that started the backup is gone. Resolves with the names of the VMs whose backup was ended.
 */
export async function stopBackups(host: Host, runner: Runner, vm?: string): Promise<string[]> {
  const virsh = new Virsh(runner);
  const running = [...(await virsh.list([]))].filter(
    ([uuid, name]) => vm === undefined || uuid === vm || name === vm,
  );
  const stopped: string[] = [];
  for (const [uuid, name] of await virsh.list(['--inactive'])) {
    if ([undefined, uuid, name].includes(vm) && (await new ColdBackupMark(host.paths.run, uuid).remove()))
      stopped.push(name);
  }
  if (vm !== undefined && running.length + stopped.length === 0) {
    throw new MinimeError({
      kind: 'not-found',
      message: `No VM ${vm} runs on this host.`,
      remedy: 'For a VM of VMware, use "vmcl backup cancel", or end the command that backs it up.',
    });
  }
  for (const [uuid, name] of running) {
    if ((await backupJobOf(virsh, uuid))?.includes(backupMark) !== true) continue;
    await endBackupJob(virsh, host.clock, uuid);
    stopped.push(name);
  }
  return stopped;
}
