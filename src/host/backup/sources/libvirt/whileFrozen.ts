import { z } from 'zod';
import { type ErrorInfo, toErrorInfo } from '../../../../contract/errors.ts';
import { settle } from '../../../../util/time.ts';
import { reasonOf } from '../../../adapters/linux/libvirt/failures.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { CleanupProcess, type Outcome } from '../../../adapters/linux/runner/cleanupProcess.ts';
import type { Hypervisor } from '../../../ports/hypervisor.ts';
import { parseJson } from '../../../util/json.ts';

/** Programs in the guest cannot write while it is frozen. Windows thaws by itself after the same time. */
const frozenS = 10;

/**
 * Seconds that the agent may take to answer. Linux freezes one file system after the other, so all of that time counts
 * as frozen. Windows first prepares its VSS writers, without a limit, and then gives them 60 s to freeze. It answers a
 * thaw only when they have completed their backup. Source: QEMU's qga/vss-win32/requester.cpp. libvirt itself waits for
 * both without a limit.
 */
const answerS = {
  windows: { freeze: 180, thaw: 60 },
  other: { freeze: frozenS, thaw: 20 },
  unknown: { freeze: frozenS, thaw: 20 },
};
type System = keyof typeof answerS;

/**
 * Thaws domain $1 when asked, and after `frozenS` in any case. Retries for minutes, and for as long as the VM is paused,
 * which libvirt also calls "not running": a guest that stays frozen is as good as dead. An agent that cannot thaw has not
 * frozen anything either: that is so in Windows without VSS, in older FreeBSD, and where an admin has disabled it.
 *
 * With $2, the time counts from the first line of input, which may take that many seconds.
 */
export const thawScript = `
{ [ -z "$2" ] || timeout "$2" head -n 1; } >/dev/null && timeout ${frozenS} cat >/dev/null || echo late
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
    *'fsfreeze is limited'*) echo late ;;
    *'unable to execute'*) [ $tries -gt 0 ] || echo "$said" ;;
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
  { virsh, hypervisor }: { virsh: Pick<Virsh, 'run'>; hypervisor: Pick<Hypervisor, 'agentAnswers'> },
  uuid: string,
  work: () => Promise<T>,
): Promise<{ result: T } & Freezing> {
  if ((await hypervisor.agentAnswers(uuid)) !== true)
    return { result: await work(), frozen: false, warnings: () => [] };
  const system = await systemOf(virsh, uuid);
  const limit = answerS[system];
  const thaw = new CleanupProcess(thawScript, system === 'windows' ? [uuid, String(limit.freeze)] : [uuid]);
  const refusal = await virsh
    .run(['domfsfreeze', uuid], limit.freeze * 1000)
    .then(() => undefined, toErrorInfo);
  thaw.write('answered\n');
  const [done] = await Promise.allSettled([work()]);
  let thawed: Outcome | undefined;
  await settle(
    thaw.run().then((outcome) => {
      thawed = outcome;
    }),
    limit.thaw * 1000,
  );
  if (done.status === 'rejected') throw done.reason;
  const whyNot = whyNotFrozen(system, refusal, thawed?.output);
  return {
    result: done.value,
    frozen: whyNot === undefined,
    whyNot,
    warnings: () => (thawed?.code === 0 ? [] : [stillFrozen(uuid)]),
  };
}

const osInfo = z.object({ return: z.object({ id: z.string().optional() }) });

/** The definition of the VM may name a system too, but only the agent knows what runs. */
async function systemOf(virsh: Pick<Virsh, 'run'>, uuid: string): Promise<System> {
  const ask = ['qemu-agent-command', uuid, '{"execute":"guest-get-osinfo"}', '--timeout', '5'];
  const info = osInfo.safeParse(await virsh.run(ask).then(parseJson, () => undefined)).data;
  if (info === undefined) return 'unknown';
  return info.return.id === 'mswindows' ? 'windows' : 'other';
}

const afterTimeout: Record<System, string> = {
  windows: ' (see "vssadmin list writers" there)',
  other: '',
  unknown: ' (Windows gets more time, but this guest agent did not answer guest-get-osinfo)',
};

/** `output`: of the script. Undefined while it is still trying. */
export function whyNotFrozen(
  system: System,
  refusal: ErrorInfo | undefined,
  output: string | undefined,
): string | undefined {
  if (refusal?.kind === 'timeout')
    return `the guest took more than ${answerS[system].freeze} s to freeze its file systems${afterTimeout[system]}`;
  if (refusal !== undefined)
    return `the guest agent does not freeze: ${reasonOf(refusal.details ?? refusal.message)}`;
  if (output === undefined) return 'the guest agent did not confirm that its file systems had stayed frozen';
  if (/^late$/m.test(output)) return `the backup took more than ${frozenS} s to begin`;
  if (/Thawed [1-9]/.test(output)) return undefined;
  // VSS reports a failure only once. The next attempt finds nothing frozen.
  const [failure] = /(?<=guest-fsfreeze-thaw': ).{1,200}/.exec(output) ?? [];
  return failure === undefined
    ? 'the guest agent has frozen no file system'
    : `the guest agent failed: ${failure}`;
}

const stillFrozen = (uuid: string): string =>
  `The file systems of the VM may still be frozen. Minime keeps trying to thaw them for ten minutes, and while it is paused. If it hangs afterwards: virsh domfsthaw ${uuid}`;
