import { MinimeError } from '../../../../contract/errors.ts';
import { withTimeout } from '../../../../util/time.ts';
import type { Virsh } from '../../../linux/libvirt/virsh.ts';
import { CleanupProcess } from '../../../linux/runner/cleanupProcess.ts';
import type { Hypervisor } from '../../../ports/hypervisor.ts';

/** Programs in the guest cannot write while it is frozen. Windows thaws by itself after the same time. */
const frozenS = 10;
const thawMs = 20_000;

/**
 * Thaws domain $1 when asked, and after `frozenS` in any case. Retries for minutes: a guest that stays frozen
 * is as good as dead. An agent that cannot thaw has not frozen anything either: that is so in Windows without
 * VSS, in older FreeBSD, and where an admin has disabled it.
 */
export const thawScript = `
timeout ${frozenS} cat >/dev/null || echo late
for try in $(seq 600); do
  said=$(virsh --connect qemu:///system domfsthaw "$1" 2>&1) && break
  case $said in
    *'domain is not running'* | *'failed to get domain'*) break ;;
    *'thaw has been disabled'* | *'has not been found'* | *'not currently supported'* | *'fsfreeze not possible'*) break ;;
  esac
  sleep 0.5
done
echo "$said"
`;

/**
 * Runs `work` while the guest agent keeps the file systems frozen, if an agent answers. `frozen`: true if
 * they stayed frozen until `work` was done. Rejects with `tool-failed` if they cannot be thawed.
 */
export async function whileFrozen<T>(
  { virsh, hypervisor }: { virsh: Virsh; hypervisor: Hypervisor },
  uuid: string,
  work: () => Promise<T>,
): Promise<{ result: T; frozen: boolean }> {
  if ((await hypervisor.agentAnswers(uuid)) !== true) return { result: await work(), frozen: false };
  const thaw = new CleanupProcess(thawScript, [uuid]);
  // An agent may refuse, or be too slow. The point is then like a disk after a power cut, from which file
  // systems and databases recover.
  const accepted = await virsh.run(['domfsfreeze', uuid], frozenS * 1000).then(
    () => true,
    () => false,
  );
  const [done] = await Promise.allSettled([work()]);
  const { output } = await withTimeout(thaw.run(), thawMs).catch(() => {
    throw stillFrozen(uuid);
  });
  if (done.status === 'rejected') throw done.reason;
  return { result: done.value, frozen: accepted && !output.includes('late') && /Thawed [1-9]/.test(output) };
}

const stillFrozen = (uuid: string): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: 'The guest agent has frozen the file systems of the VM for the backup, and does not thaw them.',
    remedy: `Minime keeps trying for some minutes. Then: virsh domfsthaw ${uuid}, or reset the VM.`,
  });
