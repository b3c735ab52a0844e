import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Snapshot } from '../../src/contract/console-api/consoleApi.ts';
import { patienceMs, StartedSite } from './startedSite.ts';

const hosts = ['embedded-1', 'embedded-2', 'embedded-3'];

describe('verification of the embedded cluster by the console', { timeout: 300_000 }, () => {
  let site: StartedSite;

  beforeEach(async () => {
    site = await StartedSite.open();
  }, patienceMs);
  afterEach(() => site.close());

  const verify = async () => {
    const { operationId } = await site.core.call('deploy.verify', { clusterId: site.clusterId });
    return await site.ended(operationId);
  };

  it('confirms a healthy cluster, and names each problem', async () => {
    await site.until('every quorum disk to be at home', (now) =>
      now.hosts.every(({ sections: { cluster } }) =>
        cluster?.quorumDisks.every(({ home, mountedOn }) => mountedOn === home),
      ),
    );
    const proven = await verify();
    expect(proven.error).toBeUndefined();
    expect(proven.findings.filter(({ severity }) => severity !== 'ok')).toEqual([]);
    const perHost = [
      'host-program',
      'quorum',
      'membership',
      'quorum-disk',
      'round-trip',
      'files',
      'trial-start',
    ];
    for (const id of perHost) {
      expect(proven.findings.filter((one) => one.id === id).map(({ host }) => host)).toHaveLength(3);
    }
    expect(proven.findings.find(({ id }) => id === 'fence-device')?.title).toBe(
      'The fence device fence-sbd answers.',
    );
    expect(proven.findings.filter(({ id }) => id === 'dispatch')).toHaveLength(6);

    const harm = { kind: 'fencing', host: 'embedded-2', works: false } as const;
    await site.core.call('embedded.act', { action: harm });
    const { findings } = await verify();
    expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([
      { id: 'fence-device', cause: 'It does not reach embedded-2.' },
    ]);
  });

  it('refuses to test the watchdog of a host with VMs, and tests it in maintenance', async () => {
    const { clusterId } = site;
    const target = 'embedded-3';
    const test = async () => {
      const input = { clusterId, target, confirm: target };
      return await site.ended((await site.core.call('deploy.watchdogTest', input)).operationId);
    };
    const sectionsIn = (now: Snapshot) => now.hosts.find(({ entry }) => entry.address === target)?.sections;
    const runsVms = (now: Snapshot) => sectionsIn(now)?.vms?.vms.some(({ state }) => state === 'running');
    await site.until('its VMs to run', (now) => runsVms(now) === true);
    expect((await test()).error?.remedy).toContain('into maintenance');
    await site.core.call('maintenance.enter', { clusterId, node: target });
    await site.until('its VMs to leave', (now) => sectionsIn(now)?.failover?.moves?.endedAt !== undefined);
    const tested = await test();
    expect(tested.error).toBeUndefined();
    expect(tested.findings.map(({ id }) => id)).toEqual(['watchdog-tested', 'returned']);
    await site.until(
      'the result',
      (now) => sectionsIn(now)?.cluster?.fencing.watchdog.test?.outcome === 'passed',
    );
  });

  it('proves that fencing works: the host resets and is back before the test ends', async () => {
    const target = 'embedded-3';
    const { operationId } = await site.core.call('deploy.fenceTest', {
      clusterId: site.clusterId,
      target,
      confirm: target,
    });
    const tested = await site.ended(operationId);
    expect(tested.error).toBeUndefined();
    expect(tested.findings.map(({ id }) => id)).toEqual(['fenced', 'returned']);
    const [, returned] = tested.findings;
    expect(returned?.title).not.toContain(' 0 s later');
    const { hosts: now } = await site.snapshot();
    const seen = now.find(({ entry }) => entry.address === 'embedded-1')?.sections.cluster?.members;
    expect(seen?.filter(({ online }) => online).map(({ name }) => name)).toEqual(hosts);
  });
});
