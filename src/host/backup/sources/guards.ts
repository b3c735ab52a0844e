import { MinimeError } from '../../../contract/errors.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { startingVms } from '../../cluster/run-files/starting.ts';
import { configIfGood, type Host } from '../../host.ts';
import type { Clock } from '../../ports/clock.ts';

/** A repository on dead storage must not keep the job open, and with it the old blocks of the guest. */
const stalledMs = 120_000;

/** `last`: when something was last read or written, by `clock.elapsed`. Throws `timeout` if that is too long ago. */
export function mustProgress(clock: Clock, last: number): void {
  if (clock.elapsed() - last > stalledMs) throw stalled();
}

/** Rejects with `busy` while this host starts VMs, such as those of a failed host. */
export async function mustNotDelayFailover(host: Host): Promise<void> {
  const [vm] = await startingVms(host);
  if (vm === undefined) return;
  if (isAlone(await configIfGood(host)))
    throw new MinimeError({
      kind: 'busy',
      message: `No backup runs now: this host is starting a VM (${vm.name}).`,
      remedy: 'Run it again in a minute.',
    });
  throw new MinimeError({
    kind: 'busy',
    message: `No backup runs now: this host is starting VMs of a failed host, or its own (${vm.name}).`,
    remedy: 'Run it again when they have started.',
  });
}

const stalled = (): MinimeError =>
  new MinimeError({
    kind: 'timeout',
    message: `The backup was ended: nothing could be read or written for ${stalledMs / 1000} s.`,
    remedy: 'Check the storage of the repository and that of the VM.',
  });
