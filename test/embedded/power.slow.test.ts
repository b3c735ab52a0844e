import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { patienceMs, StartedSite } from './startedSite.ts';

describe('pausing and switching off in the console', { timeout: 300_000 }, () => {
  let site: StartedSite;

  beforeEach(async () => {
    site = await StartedSite.open();
  }, patienceMs);
  afterEach(() => site.close());

  const run = async (name, input) =>
    await site.ended((await site.core.call(name, { clusterId: site.clusterId, ...input })).operationId);
  const act = (kind, host) => site.core.call('embedded.act', { action: { kind, host } });
  const online = ({ hosts }) => hosts.filter(({ connection }) => connection.state === 'online');
  const running = ({ embedded }) => (embedded?.vms ?? []).filter(({ state }) => state === 'running').length;
  const untilOnline = (hosts, holds = () => true) =>
    site.until(
      `${hosts} hosts in that state`,
      (now) =>
        online(now).length === hosts &&
        online(now).every(({ sections }) => sections.cluster && holds(sections.cluster)),
    );

  it('a pause outlasts the console, and ends without a host only if the admin says so', async () => {
    const { clusterId } = site;
    expect(await run('ha.pause', { minutes: 600 })).toMatchObject({ state: 'done' });
    await untilOnline(3, ({ pause }) => pause?.phase === 'paused');
    await expect(site.core.call('site.setUps', { clusterId, seconds: 60 })).rejects.toThrow('is paused');
    await expect(run('ha.resume', { without: ['embedded-3'] })).rejects.toThrow('embedded-3 is up');
    await site.restart();
    await untilOnline(3, ({ pause }) => pause?.phase === 'paused');
    await act('kill-host', 'embedded-3');
    const left = online(await untilOnline(2));
    expect(left.map(({ sections }) => sections.cluster.engine)).toEqual(['stopped', 'stopped']);
    expect((await run('ha.resume', {})).error?.message).toContain('stays paused');
    expect(await run('ha.resume', { without: ['embedded-3'] })).toMatchObject({ state: 'done' });
    await untilOnline(2, ({ pause, quorate }) => quorate && pause === undefined);
    await site.until('VMs to run', (now) => running(now) > 0);
  });

  it('the last host goes on once both others are confirmed off, and then stops the site', async () => {
    const { clusterId } = site;
    const { name } = (await site.snapshot()).hosts[0].sections.cluster;
    const confirmOff = (target) =>
      site.core.call('failover.confirmFenced', { clusterId, target, confirm: target });
    await Promise.all([act('kill-host', 'embedded-2'), act('kill-host', 'embedded-3')]);
    await untilOnline(1, ({ quorate, engine }) => engine === 'running' && !quorate);
    await confirmOff('embedded-3');
    await untilOnline(1, ({ confirmedOff }) => confirmedOff?.join() === 'embedded-3');
    await confirmOff('embedded-2');
    await untilOnline(1, ({ quorate }) => quorate);
    const { state, findings } = await run('site.stop', { withinS: 120, confirm: name });
    expect([state, findings.map(({ title }) => title)]).toEqual([
      'done',
      ['embedded-2 was not told to shut down.', 'embedded-3 was not told to shut down.'],
    ]);
  });

  it('a paused site is shut down, and its VMs run again at the next power-on', async () => {
    const before = await site.snapshot();
    const { name } = before.hosts[0].sections.cluster;
    await run('ha.pause', { minutes: 600 });
    await expect(run('site.stop', { withinS: 300, confirm: 'yes' })).rejects.toThrow('does not match');
    const { state, steps } = await run('site.stop', { withinS: 300, confirm: name });
    expect([state, ...steps.map((step) => step.state)]).toEqual(['done', 'done', 'done', 'done']);
    await site.until('all to be off', ({ embedded }) => embedded.hosts.every(({ power }) => power === 'off'));
    for (const host of before.embedded.hosts) await act('boot-host', host.name);
    await site.until('the VMs to run', (now) => running(now) >= running(before));
  });
});
