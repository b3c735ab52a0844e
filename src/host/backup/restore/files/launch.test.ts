import { expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { failed } from './guestfishWords.ts';
import { type Appliance, launch } from './launch.ts';

const timeout = new MinimeError({ kind: 'timeout', message: 'no answer' });

/** Each appliance fails with the next of these errors. Returns what happened, too. */
function launching(mayUseKvm: boolean, ...errors: Error[]) {
  const steps: string[] = [];
  const prepare = async (): Promise<Appliance> => ({
    hasDiskError: false,
    consoleOutput: async () => 'Booting\nKernel panic',
    kill: async () => void steps.push('kill'),
    run: async (command) => {
      if (command[0] !== 'set-verbose') steps.push(command.slice(0, 2).join(' '));
      const error = command[0] === 'run' ? errors.shift() : undefined;
      return error === undefined ? '' : Promise.reject(error);
    },
  });
  return { steps, done: launch(prepare, { mayUseKvm, signal: new AbortController().signal }) };
}

it.each([timeout, failed('appliance closed the connection')])(
  'emulates after a start with KVM failed',
  async (error) => {
    const { steps, done } = launching(true, error);
    await done;
    expect(steps).toEqual(['run', 'kill', 'set-backend-setting force_tcg', 'run']);
  },
);

it('says that the appliance did not start, with its console', async () => {
  await expect(launching(false, timeout).done).rejects.toMatchObject({
    info: {
      message: expect.stringContaining('did not start'),
      cause: 'It was not ready after 600 s. Its console ends with: Booting Kernel panic',
    },
  });
});

it('does not start again what was cancelled or could not be built', async () => {
  const cancelled = new MinimeError({ kind: 'cancelled', message: 'It was cancelled.' });
  await expect(launching(true, cancelled).done).rejects.toBe(cancelled);
  await expect(launching(true, failed('supermin exited')).done).rejects.toThrow('could not build');
});
