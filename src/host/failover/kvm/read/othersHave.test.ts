import { beforeEach, describe, expect, it } from 'vitest';
import type { HostSurvey } from '../../../../contract/host-api/survey.ts';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { vmsOfOthers } from './othersHave.ts';

const minuteMs = 60_000;
let rig: FailoverRig;
/** When silent members were asked through the cluster engine, in seconds since the beginning. */
let asked: number[];
/** Those that answer that way. */
let reachable: Set<string>;
/** Those of them whose libvirt hangs. */
let hanging: Set<string>;
beforeEach(async () => {
  rig = await FailoverRig.start(4, 1);
  asked = [];
  reachable = new Set();
  hanging = new Set();
});

async function find(signal = new AbortController().signal): Promise<ReadonlySet<string> | undefined> {
  const begun = rig.clock.elapsed();
  const surveyThroughEngine = async (hosts: readonly string[]): Promise<HostSurvey[]> => {
    asked.push((rig.clock.elapsed() - begun) / 1000);
    return hosts
      .filter((host) => reachable.has(host))
      .map((host) => ({
        ...{ host, at: 0, memoryTotal: 1, memoryFree: 1, cores: 1, cpuPercent: 0 },
        running: [],
        ...(hanging.has(host) ? {} : { defined: [`vm of ${host}`] }),
      }));
  };
  const world = { ...(await rig.world('n1')), surveyThroughEngine };
  return await vmsOfOthers(world, [], { signal, onWait: () => Promise.resolve() });
}

describe('a host with an old quorum disk', () => {
  it.each([
    ['a mute member', []],
    ['a silent member whose libvirt hangs', ['n3']],
  ])('asks %s less and less often, and at once when members come or go', async (_who, answering) => {
    rig.setSilent('n3', true);
    reachable = new Set(answering);
    hanging = new Set(answering);
    const stop = new AbortController();
    const found = find(stop.signal);
    await rig.pass(20 * minuteMs);
    expect(asked.length).toBeGreaterThan(5);
    expect(asked.length).toBeLessThan(11);
    const before = asked.length;
    await rig.kill('n4');
    await rig.pass(minuteMs);
    expect(asked.length - before).toBeGreaterThan(1);
    stop.abort();
    expect(await rig.clock.until(found)).toBeUndefined();
  });

  it('does not wait for the next question once the mute member answers', async () => {
    for (const host of ['n2', 'n3']) rig.setSilent(host, true);
    reachable.add('n2');
    const found = find();
    await rig.pass(20 * minuteMs);
    rig.setSilent('n3', false);
    const since = rig.clock.elapsed();
    expect(await rig.clock.until(found)).toContain('vm of n2');
    expect(rig.clock.elapsed() - since).toBeLessThan(minuteMs);
  });
});
