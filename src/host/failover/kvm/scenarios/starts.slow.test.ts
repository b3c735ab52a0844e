import { describe, expect, it } from 'vitest';
import { changeDefinition, overwrite, tamperedText } from '../../../../embedded/breakage.ts';
import { FailoverRig } from '../../../../embedded/testing/failoverRig.ts';
import { GiB } from '../../../../util/units.ts';
import { changingStarts, ids, record, run, vmOf } from './testing/steps.ts';

describe('a start that fails or hangs', () => {
  it('leaves the VM down, with the reason from every host, if it fails everywhere', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    for (const host of ['n2', 'n3']) rig.breakStart(host, a, 'fails');
    await rig.kill('n1');
    await run(rig);
    const { outcome, attempts, reasons } = vmOf(rig, 'a');
    expect([outcome, attempts.length]).toEqual(['stays-down', 2]);
    expect(reasons.join('\n')).toContain('n2: its start there failed (a does not start on n2');
    expect(reasons.join('\n')).toContain('n3: its start there failed (a does not start on n3');
  });

  it('delays no VM of its tier, and later tiers only until it times out', async () => {
    const rig = await FailoverRig.start(3);
    const [hung, quick, later] = await rig.vms(['hung', 'quick', 'later'], 'n1');
    for (const host of ['n2', 'n3']) rig.breakStart(host, hung ?? '', 'hangs');
    rig.policy = {
      ...rig.policy,
      tiers: [
        { name: 'First', vms: [hung ?? '', quick ?? ''], readiness: { kind: 'started' } },
        { name: 'Second', vms: [later ?? ''], readiness: { kind: 'started' } },
      ],
      failover: { ...rig.policy.failover, startTimeoutS: 60 },
    };
    await rig.kill('n1');
    await run(rig);
    const begun = record(rig).times.begun;
    expect(Number(vmOf(rig, 'quick').runningAt) - begun).toBeLessThan(3000);
    const waited = (vmOf(rig, 'later').runningAt ?? 0) - begun;
    expect(waited).toBeGreaterThan(59_000);
    expect(waited).toBeLessThan(65_000);
    expect(vmOf(rig, 'hung')).toMatchObject({ outcome: 'stays-down' });
  });

  it('is requested again if the host, by its own clock, received the request too late', async () => {
    const rig = await FailoverRig.start(2);
    const a = await rig.vm('a', 'n1');
    let requests = 0;
    await rig.kill('n1');
    await run(rig, await changingStarts(rig, () => (requests++ === 0 ? { until: 1 } : {})));
    expect(vmOf(rig, 'a').attempts.map(({ outcome }) => outcome)).toEqual(['failed', 'running']);
    expect(rig.whereIs(a)).toEqual(['n2']);
  });

  it('is not tried elsewhere unless it is confirmed to have stopped', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    for (const host of ['n2', 'n3']) rig.breakStart(host, a, 'hangs-undying');
    await rig.kill('n1');
    await run(rig);
    expect(vmOf(rig, 'a').attempts).toHaveLength(1);
    expect(vmOf(rig, 'a').outcome).toBe('stays-down');
    expect(vmOf(rig, 'a').reasons.join(' ')).toContain('may still succeed, so it is not tried elsewhere');
    expect(await rig.saved('n1')).toContain(a);
  });

  it.each([
    [4000, 6000],
    [1_000_000, 20_000],
  ])('waits for guest agents (ready after %i ms), within bounds', async (agentAfterMs, atMost) => {
    const rig = await FailoverRig.start(3);
    const [a, b] = [await rig.vm('a', 'n1', { agent: agentAfterMs / 1000 }), await rig.vm('b', 'n1')];
    rig.policy = {
      ...rig.policy,
      tiers: [
        { name: 'First', vms: [a], readiness: { kind: 'guest-agent', timeoutS: 18 } },
        { name: 'Second', vms: [b], readiness: { kind: 'started' } },
      ],
    };
    await rig.kill('n1');
    await run(rig);
    const waited = Number(vmOf(rig, 'b').runningAt) - Number(vmOf(rig, 'a').runningAt);
    expect(waited).toBeGreaterThanOrEqual(Math.min(agentAfterMs, 18_000));
    expect(waited).toBeLessThanOrEqual(atMost + 1000);
  });

  it('respects the limit of concurrent starts per host', async () => {
    const rig = await FailoverRig.start(2);
    for (const name of ['a', 'b', 'c', 'd', 'e']) await rig.vm(name, 'n1');
    await rig.kill('n1');
    await run(rig);
    const times = record(rig).vms.map(({ attempts }) => attempts[0]?.startedAt ?? 0);
    const first = Math.min(...times);
    expect(times.filter((time) => time - first < 1000)).toHaveLength(2);
  });
});

describe('what is not started', () => {
  it('is a VM that runs elsewhere; it is handed over', async () => {
    const rig = await FailoverRig.start(3);
    const a = await rig.vm('a', 'n1');
    await rig.kill('n1');
    await rig.vm('a', 'n3');
    await run(rig);
    expect(vmOf(rig, 'a').attempts).toEqual([]);
    expect(vmOf(rig, 'a')).toMatchObject({ outcome: 'running-elsewhere', host: 'n3', handedOver: true });
    expect([(await rig.saved('n1')).includes(a), (await rig.saved('n3')).includes(a)]).toEqual([false, true]);
  });

  it.each(['tampered', 'unreadable'] as const)(
    'is a VM whose definition is %s; others start',
    async (state) => {
      const rig = await FailoverRig.start(3);
      const [a, b] = [await rig.vm('a', 'n1'), await rig.vm('b', 'n1')];
      await changeDefinition(rig.cluster, 'a', state === 'tampered' ? tamperedText : () => '{');
      const stored = (await rig.disk('n1').definitions()).find(({ uuid }) => uuid === a);
      await rig.kill('n1');
      await run(rig);
      expect([rig.whereIs(a), rig.whereIs(b).length]).toEqual([[], 1]);
      expect(vmOf(rig, 'a')).toMatchObject({ outcome: 'refused' });
      expect(vmOf(rig, 'a').reasons.join(' ')).toContain(
        stored?.state === state ? stored.cause : 'its cause',
      );
      expect(ids(rig)).toEqual([`definition-${state}`]);
    },
  );

  it('is a VM whose definition a host refuses', async () => {
    const rig = await FailoverRig.start(3);
    await rig.vm('a', 'n1');
    await rig.kill('n1');
    await run(rig, await changingStarts(rig, () => ({ definition: btoa('{}') })));
    expect(vmOf(rig, 'a').outcome).toBe('refused');
    expect(ids(rig)).toEqual(['definition-refused']);
  });

  it('is the VM with the lowest priority if there is not enough room', async () => {
    const rig = await FailoverRig.start(2);
    const [a, b] = [
      await rig.vm('a', 'n1', { memory: 10 * GiB }),
      await rig.vm('b', 'n1', { memory: 10 * GiB }),
    ];
    rig.host('n2').memory = 15 * GiB;
    const [tier] = rig.policy.tiers;
    if (tier === undefined) throw new Error('no tier');
    rig.policy = { ...rig.policy, tiers: [{ ...tier, vms: [b, a] }] };
    await rig.kill('n1');
    await run(rig);
    expect([rig.whereIs(a), rig.whereIs(b)]).toEqual([[], ['n2']]);
    expect(vmOf(rig, 'a').reasons.join('\n')).toContain('n2: 5 GiB too little memory');
    expect(await rig.saved('n1')).toContain(a);
  });

  it('is nothing at all if the run record is unusable: one VM too many is better than one lost', async () => {
    const rig = await FailoverRig.start(3);
    const off = await rig.vm('off', 'n1', { off: true });
    await overwrite(rig.cluster, `${rig.diskKey('n1').folder}/running.json`, '{}');
    await rig.kill('n1');
    await run(rig);
    expect(rig.whereIs(off)).toHaveLength(1);
    expect(ids(rig)).toEqual(['run-record-unusable']);
  });
});
