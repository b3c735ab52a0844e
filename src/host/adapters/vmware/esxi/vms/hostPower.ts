import { must } from '../shell/files.ts';
import { vimCmd } from '../shell/tools.ts';
import { argument, type Context } from './context.ts';

/** The Linux hosts power off within this time, and need their storage until then. */
const graceS = 20;
const command = '/sbin/poweroff';

/**
 * `esxcli system shutdown poweroff` demands maintenance mode, in which the host would boot again and start no
 * VM. `poweroff` does not. It returns at once, and the shutdown saves the settings (VMware's KB 2001780).
 */
export async function powerOffHost(
  { shell, jobs }: Context,
  last: readonly string[],
  withinS: number,
): Promise<void> {
  if (last.length === 0) return void (await must(shell, 'power off', command));
  const forAll = (verb: 'vmsvc/power.shutdown' | 'vmsvc/power.getstate'): string =>
    last.map((id) => vimCmd(verb, argument(id))).join('; ');
  // The host does this by itself, because the caller may be one of these VMs.
  await jobs.start(
    `(end=$(($(date +%s) + ${Math.floor(withinS)})); sleep ${graceS}; ${forAll('vmsvc/power.shutdown')}
    while [ $(date +%s) -lt $end ]; do
      case "$(${forAll('vmsvc/power.getstate')})" in *'Powered on'*) sleep 1 ;; *) break ;; esac
    done
    ${command})`,
  );
}
