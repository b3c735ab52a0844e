import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { Guestfish } from './guestfish.ts';

/**
 * The appliance takes 20 s of processor time or more where QEMU emulates the processor, and on its first start on a
 * host it is built first. It has a low priority, so on a busy host that takes minutes. An admin can cancel it.
 */
const limitMs = { emulated: 600_000, withKvm: 120_000 };

export type Appliance = Pick<Guestfish, 'run' | 'consoleOutput' | 'kill' | 'hasDiskError'>;

interface Options {
  /** False if KVM is known not to work. */
  mayUseKvm: boolean;
  signal: AbortSignal;
}

/**
 * Starts the appliance of a guestfish from `prepare`. If it does not start with KVM, which may fail only on what a real
 * kernel does, starts another one with emulation.
 */
export async function launch<T extends Appliance>(
  prepare: () => Promise<T>,
  { mayUseKvm, signal }: Options,
): Promise<T> {
  const guestfish = await prepare();
  const timeoutMs = mayUseKvm ? limitMs.withKvm : limitMs.emulated;
  try {
    if (!mayUseKvm) await guestfish.run(['set-backend-setting', 'force_tcg', '1']);
    // Only then does libguestfs print the console of the appliance.
    await guestfish.run(['set-verbose', 'true']);
    await guestfish.run(['run'], { timeoutMs, signal });
    await guestfish.run(['set-verbose', 'false']);
    return guestfish;
  } catch (error) {
    const output = await guestfish.consoleOutput();
    await guestfish.kill();
    const { kind, details = '' } = toErrorInfo(error);
    if (kind === 'cancelled' || guestfish.hasDiskError) throw error;
    if (details.includes('supermin')) throw notBuilt(details, error);
    if (mayUseKvm) return await launch(prepare, { mayUseKvm: false, signal });
    throw notStarted(kind === 'timeout' ? `It was not ready after ${timeoutMs / 1000} s.` : details, output);
  }
}

const notBuilt = (said: string, error: unknown): MinimeError =>
  new MinimeError(
    {
      kind: 'unsupported',
      message: 'libguestfs could not build the small virtual machine in which it reads file systems.',
      cause: 'Most often it finds no kernel in /boot, or has no room in /var/tmp.',
      remedy:
        'Install a kernel (Debian: linux-image-amd64) on this host. libguestfs-test-tool shows details.',
      details: said,
    },
    { cause: error },
  );

function notStarted(reason: string, output: string): MinimeError {
  // The command line shows no details.
  const end = output.split('\n').slice(-3).join(' ').slice(-400);
  const shown = output === '' ? 'Its console shows nothing.' : `Its console ends with: ${end}`;
  return new MinimeError({
    kind: 'tool-failed',
    message: 'The small virtual machine in which libguestfs reads file systems did not start.',
    cause: `${reason.split('\n')[0] ?? ''} ${shown}`.trim(),
    remedy: 'Run libguestfs-test-tool on this host: it starts the same machine, and shows each step.',
    details: `${reason}\n\n${output}`.trim(),
  });
}
