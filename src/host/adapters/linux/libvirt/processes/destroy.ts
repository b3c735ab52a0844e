import { MinimeError } from '../../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { libvirtLog } from '../../../../../provision/libvirtDaemons.ts';
import type { Clock } from '../../../../ports/clock.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { type Virsh, wasCutOff } from '../virsh.ts';
import { type QemuProcess, qemuProcesses } from './processes.ts';

/** libvirt itself waits up to 10 s between SIGTERM and SIGKILL. */
const virshTimeoutMs = 20_000;
const goneWithinMs = 10_000;
const lookEveryMs = 100;
const endsWithinMs = 10_000;
const askAgainMs = 1000;

export interface Kernel {
  processes(): Promise<QemuProcess[]>;
  kill(pid: number): void;
}

export const linuxKernel: Kernel = {
  processes: () => qemuProcesses(),
  kill: (pid) => {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  },
};

/**
 * libvirt's answer            | the VM has a process | result
 * `destroyed`, `not running`  | no                   | confirmed off
 * unreachable (no daemon)     | no                   | confirmed off: no daemon could start it
 * connection cut off          | no                   | asked again: the daemon may still be starting it
 * timeout, another error      | no                   | not confirmed: libvirt may be starting it. Rejects
 * any                         | yes                  | killed, then confirmed off: aborts a pending start
 */
export async function destroyVm(
  uuid: string,
  { runner, virsh, kernel, clock }: { runner: Runner; virsh: Virsh; kernel: Kernel; clock: Clock },
): Promise<void> {
  const ofVm = async (): Promise<QemuProcess[]> =>
    (await kernel.processes()).filter((each) => each.uuid === uuid);
  let answer = await ask(vmUuidSchema.parse(uuid), runner, virsh);
  if (answer === 'cut-off') answer = await askNext(uuid, { runner, virsh, clock });
  const found = await ofVm();
  if (found.length === 0 && (answer === 'unclear' || answer === 'cut-off')) throw notCertain(uuid);
  for (const { pid } of found) kernel.kill(pid);
  const until = clock.elapsed() + goneWithinMs;
  while ((await ofVm()).length > 0) {
    if (clock.elapsed() >= until) throw notGone(uuid);
    await clock.sleep(lookEveryMs);
  }
}

/** While a daemon ends, it accepts no connection, but finishes what it has begun. */
async function askNext(
  uuid: string,
  { runner, virsh, clock }: { runner: Runner; virsh: Virsh; clock: Clock },
): Promise<Answer> {
  const until = clock.elapsed() + endsWithinMs;
  for (;;) {
    await clock.sleep(askAgainMs);
    const answer = await ask(uuid, runner, virsh);
    if (answer === 'off' || answer === 'unclear' || clock.elapsed() >= until) return answer;
  }
}

type Answer = 'off' | 'unreachable' | 'cut-off' | 'unclear';

async function ask(uuid: string, runner: Runner, virsh: Virsh): Promise<Answer> {
  try {
    const result = await runner.run(virsh.argv(['destroy', uuid]), { timeoutMs: virshTimeoutMs });
    if (result.code === 0 || /domain is not running|Domain not found/.test(result.stderr)) return 'off';
    if (wasCutOff(result.stderr)) return 'cut-off';
    return virsh.isUnreachable(result) ? 'unreachable' : 'unclear';
  } catch (error) {
    if (error instanceof MinimeError) return 'unclear';
    throw error;
  }
}

const notCertain = (uuid: string): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `It is not certain that the VM ${uuid} is off.`,
    cause: 'It has no process, but libvirt gave no answer and may be about to start it.',
    remedy: `Look at ${libvirtLog}; restarting libvirt does not touch running VMs.`,
  });

const notGone = (uuid: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: `The process of the VM ${uuid} cannot be ended.`,
    cause: 'It waits for storage that does not answer.',
    remedy: 'Repair the storage, or restart the host.',
  });
