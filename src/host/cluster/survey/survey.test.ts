import { expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { VirtualClock } from '../../../embedded/testing/virtualClock.ts';
import type { Peers } from '../../ports/peers.ts';
import { survey } from './survey.ts';

const answerOf = (host: string, running: boolean): HostSurvey => ({
  ...{ host, at: 0, memoryTotal: 1, memoryFree: 1, cores: 1, cpuPercent: 0, defined: [] },
  running: running ? [{ uuid: 'web', name: 'web', memory: 1, vcpus: 1, starting: false }] : [],
});

/** The names of the hosts on which the VM is found. `call`: answers one host. */
async function foundOn(
  clock: VirtualClock,
  call: (host: string, timeoutMs: number) => Promise<HostSurvey>,
): Promise<string[]> {
  const peers = {
    call: (host: string, _name: string, _params: object, { timeoutMs }: { timeoutMs: number }) =>
      call(host, timeoutMs),
  } as unknown as Peers;
  const asked = survey(peers, clock, ['quick', 'slow']);
  await clock.until(asked.then(() => undefined));
  return (await asked).surveys.flatMap((one) => one.running.map(() => one.host));
}

it('finds a VM that moved from a slow host to one that had answered already', async () => {
  const clock = new VirtualClock();
  let on = 'slow';
  void clock.sleep(5000).then(() => {
    on = 'quick';
  });
  const found = await foundOn(clock, async (host, timeoutMs) => {
    if (host === 'slow') await clock.sleep(Math.min(timeoutMs, 6000));
    if (host === 'slow' && timeoutMs < 6000)
      throw new MinimeError({ kind: 'timeout', message: 'No answer.' });
    return answerOf(host, on === host);
  });
  expect(found).toEqual(['quick']);
});

it('finds a VM that moves to a slow host just after that one has answered', async () => {
  const clock = new VirtualClock();
  let answers = 0;
  const found = await foundOn(clock, async (host, timeoutMs) => {
    if (host === 'quick') return answerOf(host, ++answers === 1);
    await clock.sleep(Math.min(timeoutMs, 6000));
    if (timeoutMs < 6000) throw new MinimeError({ kind: 'timeout', message: 'No answer.' });
    return answerOf(host, false);
  });
  expect({ found, answers }).toEqual({ found: ['quick'], answers: 2 });
});
