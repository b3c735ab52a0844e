import { expect, it } from 'vitest';
import { testVmOf } from '../../ports/selfTests.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { failed, runSteps, type Step, skipped } from './steps.ts';
import { guestXml } from './tinyGuest.ts';

const { host } = new FakeHost('/unused');
const onStep = async () => undefined;

it('names a denial, skips what builds on a failure, and runs the rest', async () => {
  host.machine.denials = async () => [{ by: 'SELinux', line: 'avc: denied { write }' }];
  const steps: Step[] = [
    { step: 'backup', run: () => Promise.reject(failed('No socket.', 'Look.')) },
    { step: 'increment', needs: 'backup', run: onStep },
    { step: 'migration', run: () => Promise.reject(skipped('No other host.')) },
    { step: 'heartbeats', run: onStep },
  ];
  const results = await runSteps(host, steps, { signal: new AbortController().signal, onStep });
  expect(results.map(({ outcome }) => outcome)).toEqual(['failed', 'skipped', 'skipped', 'passed']);
  expect(results[0]?.cause).toMatch(/No socket.*SELinux denied.*write/);
});

it('blames no step that fails because the test was cancelled', async () => {
  const steps: Step[] = [{ step: 'start', run: () => Promise.reject(failed('Killed.', '')) }];
  await expect(runSteps(host, steps, { signal: AbortSignal.abort(), onStep })).rejects.toThrow(/abort/);
});

it.each([
  [['pc-q35-9.2', 'pc-q35-10.0'], ['pc-q35-9.2', 'pc-q35-10.0'], 'pc-q35-10.0'],
  [['pc-q35-rhel9.2.0', 'pc-q35-rhel9.4.0'], ['pc-q35-rhel9.2.0'], 'pc-q35-rhel9.2.0'],
  [['pc-q35-9.2'], ['pc-q35-rhel9.2.0'], undefined],
])('of %s and %s, the guest takes %s', (here, there, machine) => {
  const xml = guestXml(testVmOf('n1'), [
    { machines: here, hasKvm: true },
    { machines: there, hasKvm: false },
  ]);
  expect(/type='qemu'>.*machine='(.*?)'/s.exec(xml ?? '')?.[1]).toBe(machine);
});
