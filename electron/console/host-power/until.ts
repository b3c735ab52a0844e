import { MinimeError } from '../../../src/contract/errors.ts';
import { pause } from '../deploy/context.ts';

const LOOK_EVERY_MS = 500;

/** Waits until `isSo` returns true for the latest reports of the hosts. Rejects with `timeout`. */
export async function until(
  isSo: () => boolean,
  { withinMs, signal }: { withinMs: number; signal: AbortSignal },
  message: string,
): Promise<void> {
  const looks = Math.ceil(withinMs / LOOK_EVERY_MS);
  for (let look = 0; look < looks; look++) {
    if (isSo()) return;
    await pause(LOOK_EVERY_MS, signal);
  }
  throw new MinimeError({
    kind: 'timeout',
    message,
    cause: `Minime waited ${withinMs / 60_000} minutes.`,
    remedy: 'Look at the history and at the host itself.',
  });
}
