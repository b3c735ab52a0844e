import { MinimeError } from '../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../contract/vm/vm.ts';
import { pause, withTimeout } from '../../../../util/time.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { Virsh } from './virsh.ts';

/** By then virsh is connected, also on a busy host. */
const connectedMs = 20_000;
const graceMs = 10_000;

/** Asks a guest to reboot, and waits for libvirt's event that it has: the VM's state does not change. */
export async function rebootVm(
  uuid: string,
  withinMs: number,
  { runner, virsh, clock }: { runner: Runner; virsh: Virsh; clock: Clock },
): Promise<void> {
  const id = vmUuidSchema.parse(uuid);
  const seconds = String(Math.ceil(withinMs / 1000));
  let hasRebooted = false;
  let follows = (): void => undefined;
  const following = new Promise<void>((resolve) => {
    follows = resolve;
  });
  // The state shows that virsh is connected. A reboot before that would never be reported.
  const commands = `domstate ${id}; event ${id} reboot --timeout ${seconds}`;
  const events = runner.follow(virsh.argv([commands]), (line) => {
    hasRebooted ||= line.includes("event 'reboot'");
    follows();
  });
  // If virsh fails, the request fails too, and says why.
  void events.ended.then(follows);
  try {
    await pause(clock, connectedMs, { woken: following });
    await virsh.run(['reboot', id]);
    await withTimeout(events.ended, withinMs + graceMs, { clock });
  } finally {
    events.stop();
  }
  if (hasRebooted) return;
  throw new MinimeError({ kind: 'timeout', message: `The guest has not rebooted within ${seconds} s.` });
}
