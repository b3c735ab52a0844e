import type { Policy } from '../../../contract/cluster/policy.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import type { Host } from '../../host.ts';
import type { StorageAnswer } from '../../ports/guests.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { wantedOn } from '../../wanted/wanted.ts';

/**
 * Why a dead guest must not be ended, as a sentence. Its VM is then started like any that has crashed, so it is
 * ended only if that start will be tried.
 */
export async function restartObstacle(
  host: Host,
  { uuid, persistent }: VmRecord,
  { policy, storage }: { policy: Policy; storage: StorageAnswer | undefined },
): Promise<string | undefined> {
  if (policy.rules.vms[uuid]?.restart === 'leave-down') return 'Another of its rules says to leave it down.';
  if (policy.failover.restartsPerHour === 0) return 'The policy allows no restarts after a crash.';
  if (!persistent) return 'It has no definition, so it would be gone.';
  if (storage === 'stalls') return 'Its storage does not answer.';
  if (storage !== 'answers') return 'Its host cannot check that its storage answers.';
  if (await isPaused(host)) return 'High availability is paused.';
  const isInService =
    (await hasFlag(host, 'rejoined')) &&
    !(await hasFlag(host, 'shutting-down')) &&
    (await host.engine.state()).quorate;
  const disk = isInService ? await ownDisk(host) : undefined;
  if (disk === undefined) return 'Its host starts no VMs now.';
  const { vms } = await wantedOn(host, disk);
  return vms.some((vm) => vm.uuid === uuid) ? undefined : 'It is not recorded as a VM that should run.';
}
