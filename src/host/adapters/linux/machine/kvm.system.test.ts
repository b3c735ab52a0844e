import { expect, it } from 'vitest';
import { runner } from '../../../backup/testing/sampleRepository.ts';
import type { Runner } from '../../../ports/runner.ts';
import { runsGuests } from './kvm.ts';

/** The real QEMU, with another limit for its processor time and more options. */
const changed = (limit: string, ...more: string[]): Runner =>
  Object.assign(Object.create(runner), {
    run: (argv: string[]) => runner.run(['prlimit', limit, ...argv.slice(2), ...more], { timeoutMs: 50_000 }),
  });

it('accepts a processor that runs the guest to its end', async () => {
  expect(await runsGuests(changed('--cpu=50'), 'tcg')).toBe(true);
});

it('refuses a processor that is far too slow, and one that QEMU cannot use', async () => {
  // QEMU then logs every step.
  expect(await runsGuests(changed('--cpu=1', '-d', 'exec,nochain', '-D', '/dev/null'), 'tcg')).toBe(false);
  expect(await runsGuests(changed('--cpu=1', '-cpu', 'host'), 'tcg')).toBe(false);
});
