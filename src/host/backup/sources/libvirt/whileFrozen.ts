import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import { settle } from '../../../../util/time.ts';
import { reasonOf } from '../../../linux/libvirt/failures.ts';
import type { Virsh } from '../../../linux/libvirt/virsh.ts';
import { CleanupProcess, type Outcome } from '../../../linux/runner/cleanupProcess.ts';
import type { Hypervisor } from '../../../ports/hypervisor.ts';

/** Programs in the guest cannot write while it is frozen. Windows thaws by itself after the same time. */
const frozenS = 10;
const thawMs = 20_000;

/**
 * Thaws domain $1 when asked, and after `frozenS` in any case. Retries for minutes, and for as long as the VM is paused,
 * which libvirt also calls "not running": a guest that stays frozen is as good as dead. An agent that cannot thaw has not
 * frozen anything either: that is so in Windows without VSS, in older FreeBSD, and where an admin has disabled it.
 */
export const thawScript = `
timeout ${frozenS} cat >/dev/null || echo late
virsh='virsh --connect qemu:///system'
tries=0
until said=$($virsh domfsthaw "$1" 2>&1); do
  case $said in
    *'failed to get domain'*) break ;;
    *'domain is not running'*)
      case $($virsh domstate "$1" 2>&1) in
        *'shut off'* | *crashed* | *'failed to get domain'*) break ;;
      esac
      tries=0
      sleep 1
      ;;
    *'thaw has been disabled'* | *'has not been found'* | *'not currently supported'* | *'fsfreeze not possible'*) break ;;
  esac
  tries=$((tries + 1))
  if [ $tries -ge 1200 ]; then exit 1; fi
  sleep 0.5
done
echo "$said"
`;

interface Freezing {
  /** True if the file systems stayed frozen until the work was done. */
  frozen: boolean;
  /** Why not, although an agent answers. */
  whyNot?: string | undefined;
  /** Says so if they are still not thawed. */
  warnings: () => string[];
}

/**
 * Runs `work` while the guest agent keeps the file systems frozen, if an agent answers. It may refuse, or be too slow. The
 * point is then like a disk after a power cut, from which file systems and databases recover.
 */
export async function whileFrozen<T>(
  { virsh, hypervisor }: { virsh: Virsh; hypervisor: Hypervisor },
  uuid: string,
  work: () => Promise<T>,
): Promise<{ result: T } & Freezing> {
  if ((await hypervisor.agentAnswers(uuid)) !== true)
    return { result: await work(), frozen: false, warnings: () => [] };
  const thaw = new CleanupProcess(thawScript, [uuid]);
  const refusal = await virsh.run(['domfsfreeze', uuid], frozenS * 1000).then(() => undefined, toErrorInfo);
  const [done] = await Promise.allSettled([work()]);
  let thawed: Outcome | undefined;
  await settle(
    thaw.run().then((outcome) => {
      thawed = outcome;
    }),
    thawMs,
  );
  if (done.status === 'rejected') throw done.reason;
  const whyNot = whyNotFrozen(refusal, thawed?.output);
  return {
    result: done.value,
    frozen: whyNot === undefined,
    whyNot,
    warnings: () => (thawed?.code === 0 ? [] : [stillFrozen(uuid)]),
  };
}

/** `output`: of the script. Undefined while it is still trying. */
function whyNotFrozen(refusal: ErrorInfo | undefined, output: string | undefined): string | undefined {
  if (refusal?.kind === 'timeout') return `the guest took more than ${frozenS} s to freeze its file systems`;
  if (refusal !== undefined)
    return `the guest agent does not freeze: ${reasonOf(refusal.details ?? refusal.message)}`;
  if (output === undefined) return 'the guest agent did not confirm that its file systems had stayed frozen';
  if (output.includes('late')) return `the backup took more than ${frozenS} s to begin`;
  return /Thawed [1-9]/.test(output) ? undefined : 'the guest agent has frozen no file system';
}

const stillFrozen = (uuid: string): string =>
  `The file systems of the VM may still be frozen. Minime keeps trying to thaw them for ten minutes, and while it is paused. If it hangs afterwards: virsh domfsthaw ${uuid}`;
