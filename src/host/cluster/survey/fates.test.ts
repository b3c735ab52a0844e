import { describe, expect, it } from 'vitest';
import type { HostLoss, HostSurvey } from '../../../contract/host-api/survey.ts';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import { type Fate, Fates, runsNothing } from './fates.ts';

const left: HostLoss = { state: 'left' };
const fenced: HostLoss = { state: 'fenced', fencedAt: 10 };
const inDoubt: HostLoss = { ...fenced, doubtful: true };
const runs = { uuid: 'u', name: 'web', memory: 1, vcpus: 1, starting: false };

const record = (bootId: string, stopped = false): Fate['record'] => ({
  bootId,
  at: 1,
  ...(stopped ? { shutdown: { begunAt: 1, stoppedAt: 2 } } : {}),
});
const answer = (more: Partial<HostSurvey> = {}): HostSurvey => ({
  host: 'n3',
  at: 20,
  bootId: 'boot 1',
  memoryTotal: 1,
  memoryFree: 1,
  cores: 1,
  cpuPercent: 0,
  running: [],
  defined: [],
  ...more,
});
const rebooted = { bootId: 'boot 2' };

describe('a host is confirmed to run nothing', () => {
  it.each<[string, Fate, boolean]>([
    ['not as a member', { loss: { state: 'member' }, record: record('boot 1', true) }, false],
    ['not while it is silent and unfenced', { loss: { state: 'unfenced' } }, false],
    ['if it was fenced', { loss: fenced }, true],
    ['if its fencing is in doubt, and it is silent', { loss: inDoubt }, true],
    ['if it was shut down', { loss: left, record: record('boot 1', true) }, true],
    ['not if it left, and is silent', { loss: left, record: record('boot 1') }, false],
    ['not if it left, and no host has its run record', { loss: left }, false],
    ['not if it left, and runs a VM', { loss: left, answer: answer({ running: [runs] }) }, false],
    [
      'not if it runs a VM, whatever its run record and an admin say',
      { loss: inDoubt, record: record('boot 1', true), answer: answer({ running: [runs] }) },
      false,
    ],
    [
      'not while its hypervisor does not answer',
      {
        loss: left,
        record: record('boot 1', true),
        answer: { ...answer(), defined: undefined } as unknown as HostSurvey,
      },
      false,
    ],
    ['while it shuts down', { loss: left, record: record('boot 1', true), answer: answer() }, true],
    [
      'if it was fenced and has booted',
      { loss: inDoubt, record: record('boot 1'), answer: answer({ ...rebooted, rejoining: true }) },
      true,
    ],
    [
      'not if it left, has booted, and is about to start its VMs',
      { loss: left, record: record('boot 1'), answer: answer({ ...rebooted, rejoining: true }) },
      false,
    ],
    [
      'if it left, has booted, and does not rejoin the cluster',
      { loss: left, record: record('boot 1'), answer: answer({ ...rebooted, rejoining: false }) },
      true,
    ],
    [
      'not if an admin stopped its VMs manually',
      { loss: left, record: record('boot 1'), answer: answer() },
      false,
    ],
  ])('%s', (_case, fate, certain) => {
    expect(runsNothing(fate)).toBe(certain);
  });
});

describe('the fate of a host', () => {
  it('is known from a member that saw it fenced if this one did not', async () => {
    const rig = await FailoverRig.start(3);
    await rig.kill('n3');
    const world = await rig.world('n1');
    const { engine } = world;
    const bootedLater = Object.setPrototypeOf(
      { lossOf: () => Promise.resolve(left) },
      engine,
    ) as typeof engine;
    const fates = new Fates({ ...world, engine: bootedLater });
    let found: Fate | undefined;
    await rig.clock.until(
      fates.of('n3').then((fate) => {
        found = fate;
      }),
    );
    expect(found?.loss.state).toBe('fenced');
  });
});
