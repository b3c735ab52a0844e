import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isUp } from '../../../embedded/testing/consoleCall.ts';
import { FailoverRig } from '../../../embedded/testing/failoverRig.ts';
import { ownFailovers } from './owner.ts';

interface Crash {
  /** Journal line at which the owner dies, counted over all owners. */
  line: number;
  when: 'before' | 'after';
  /**
   * `process`: the owner's process dies, and its host restarts it. `host`: the owner's host dies and is
   * fenced. `other`: the last host that is up, other than the owner, dies and is fenced.
   */
  what: 'process' | 'host' | 'other';
}

/**
 * Runs the failovers of all hosts that have quorum disks of others, until all owners are done. Owners die as
 * `crashes` says. Returns the number of journaled lines.
 */
async function runWithCrashes(rig: FailoverRig, crashes: readonly Crash[]): Promise<number> {
  const hosts = [...rig.cluster.hosts.keys()];
  const ownersNow = (): string[] =>
    hosts.flatMap((home) => (isUp(rig.cluster, home) ? [] : (rig.mountedOn(home) ?? [])));
  const happened = new Set<Crash>();
  let lines = 0;
  for (let before = -1; before < happened.size;) {
    before = happened.size;
    await rig.until(() => hosts.every((home) => rig.mountedOn(home) !== undefined));
    for (const owner of new Set(ownersNow())) {
      const world = await rig.world(owner);
      rig.onAppend = (_event, when) => {
        if (when === 'before') lines++;
        const crash = crashes.find((one) => one.line === lines && one.when === when);
        if (crash === undefined || world.life.over || happened.has(crash)) return;
        happened.add(crash);
        const other = hosts.findLast(
          (name) => name !== owner && isUp(rig.cluster, name) && rig.host(name).memory > 1,
        );
        if (crash.what === 'process') world.life.end();
        else rig.cutPower(crash.what === 'host' ? owner : (other ?? ''));
      };
      const death = new Promise<void>((resolve) => void world.life.onEnd(resolve));
      await rig.clock.until(Promise.race([ownFailovers(world, new AbortController().signal), death]));
    }
  }
  return lines;
}

/** A cluster in which some VMs fail or hang when they start on their first host. */
async function scene(): Promise<FailoverRig> {
  const rig = await FailoverRig.start(5);
  const vms = await rig.vms(['a', 'b', 'c', 'd'], 'n1');
  await rig.vm('off', 'n1', { off: true });
  const [a = '', b = ''] = vms;
  rig.breakStart('n2', a, 'fails');
  rig.breakStart('n3', a, 'hangs');
  rig.breakStart('n2', b, 'hangs');
  rig.policy = {
    ...rig.policy,
    tiers: [
      { name: 'First', vms: [a, b], readiness: { kind: 'delay', seconds: 3 } },
      { name: 'Second', vms: vms.slice(2), readiness: { kind: 'started' } },
    ],
  };
  return rig;
}

/** One on each of these hosts. Resolves with their names. */
async function addVms(rig: FailoverRig, homes: readonly string[]): Promise<string[]> {
  for (const [index, home] of homes.entries()) await rig.vm(`vm${index}`, home);
  return homes.map((_, index) => `vm${index}`);
}

/** Checks that every wanted VM runs exactly once, on a host that is up, and that no definition is lost. */
async function expectAllWell(rig: FailoverRig, wanted: readonly string[]): Promise<void> {
  expect(rig.violations).toEqual([]);
  for (const { uuid, name } of rig.cluster.guests.all()) {
    expect([name, rig.whereIs(uuid).length]).toEqual([name, wanted.includes(name) ? 1 : 0]);
    const onDisks: string[] = [];
    for (const home of rig.cluster.hosts.keys())
      if ((await rig.saved(home)).includes(uuid)) onDisks.push(home);
    expect([name, onDisks]).toEqual([name, [rig.whereIs(uuid)[0] ?? 'n1']]);
  }
  expect(rig.documents).toEqual([]);
  expect(rig.records.size).toBeGreaterThan(0);
  for (const { times, vms } of rig.records.values()) {
    expect(times.ended).toBeDefined();
    const attempts = vms.flatMap(({ name, attempts }) => attempts.map((attempt) => ({ name, ...attempt })));
    expect(attempts.filter(({ outcome }) => outcome === undefined)).toEqual([]);
    const starts = attempts.map((one) => JSON.stringify(one));
    expect(starts).toEqual([...new Set(starts)]);
  }
}

describe('a failover whose owner dies', { timeout: 120_000 }, () => {
  it.each(['process', 'host', 'other'] as const)(
    'at any journaled step (%s) loses no VM and starts none twice',
    async (what) => {
      const undisturbed = await scene();
      await undisturbed.kill('n1');
      const lines = await runWithCrashes(undisturbed, []);
      await expectAllWell(undisturbed, ['a', 'b', 'c', 'd']);
      expect(lines).toBeGreaterThan(15);
      for (let line = 1; line <= lines; line++) {
        for (const when of ['before', 'after'] as const) {
          const rig = await scene();
          await rig.kill('n1');
          await runWithCrashes(rig, [{ line, when, what }]);
          await expectAllWell(rig, ['a', 'b', 'c', 'd']);
        }
      }
    },
  );

  it('restarts VMs that a previous owner had handed over to a host that dies during the failover', async () => {
    expect.hasAssertions();
    const rig = await FailoverRig.start(7, 4);
    const names = await addVms(rig, ['n1', 'n2', 'n1', 'n2', 'n4']);
    await rig.vm('off', 'n1', { off: true });
    rig.timing.vmStartMs = 100;
    await rig.kill('n1');
    await runWithCrashes(rig, [
      { line: 6, when: 'before', what: 'host' },
      { line: 23, when: 'before', what: 'host' },
      { line: 24, when: 'before', what: 'other' },
    ]);
    await expectAllWell(rig, names);
  });

  it('repeatedly, with VMs of its own, loses no VM and starts none twice', async () => {
    const crash = fc.record({
      line: fc.integer({ min: 1, max: 60 }),
      when: fc.constantFrom('before' as const, 'after' as const),
      what: fc.constantFrom('process' as const, 'host' as const, 'other' as const),
    });
    expect.hasAssertions();
    await fc.assert(
      fc.property(
        fc.array(crash, { maxLength: 4 }),
        fc.array(fc.constantFrom('n1', 'n2', 'n4', 'n7'), { minLength: 1, maxLength: 8 }),
        fc.integer({ min: 100, max: 5000 }),
        async (crashes: Crash[], homes, startMs) => {
          const rig = await FailoverRig.start(7, 4);
          const names = await addVms(rig, homes);
          await rig.vm('off', 'n1', { off: true });
          rig.timing.vmStartMs = startMs;
          await rig.kill('n1');
          await runWithCrashes(rig, crashes);
          await expectAllWell(rig, names);
        },
      ),
      { numRuns: 100 },
    );
  });
});
