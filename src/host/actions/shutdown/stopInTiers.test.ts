import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { initialPolicy, type Policy } from '../../../contract/cluster/policy.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { kvmGuests } from './kvmGuests.ts';
import { stopInTiers } from './stopInTiers.ts';

const stopVms = (host: Host, policy: Policy, tiersElsewhere = (): number[] => []) =>
  stopInTiers(host, {
    policy,
    guests: () => kvmGuests(host),
    tiersElsewhere,
    leftMs: () => 300_000 - host.clock.elapsed(),
    onLook: async () => undefined,
  });

const uuids = {
  db: 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa',
  web: 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb',
  deaf: 'cccccccc-cccc-4ccc-8ccc-cccccccccccc',
};
const policy: Policy = {
  ...initialPolicy,
  tiers: [
    { name: 'First', vms: [uuids.db], readiness: { kind: 'started' } },
    { name: 'Then', vms: [uuids.web, uuids.deaf], readiness: { kind: 'started' } },
  ],
};

describe('shutting VMs down', () => {
  let folder = '';
  let fake: FakeHost;
  let events: string[];
  let host: Host;
  /** Seconds that each guest needs. A guest without an entry never shuts down. */
  let takes: Record<string, number>;
  let elapsed: number;

  const nameOf = (uuid: string): string => fake.vms.get(uuid)?.name ?? uuid;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-shutdown-'));
    fake = new FakeHost(folder);
    events = [];
    elapsed = 0;
    takes = { db: 3, web: 5 };
    for (const name of ['db', 'web'] as const) fake.define(uuids[name], name);
    const ending = new Map<string, number>();
    host = {
      ...fake.host,
      clock: {
        now: () => elapsed,
        elapsed: () => elapsed,
        sleep: async (ms) => {
          elapsed += ms;
          for (const [uuid, at] of ending) {
            if (elapsed < at) continue;
            ending.delete(uuid);
            const vm = fake.vms.get(uuid);
            if (vm !== undefined) vm.state = 'shut-off';
            events.push(`${elapsed / 1000} ${nameOf(uuid)} is off`);
          }
        },
      },
      hypervisor: {
        ...fake.host.hypervisor,
        vms: () => fake.host.hypervisor.vms(),
        shutdown: async (uuid) => {
          events.push(`${elapsed / 1000} ${nameOf(uuid)} is asked`);
          const seconds = takes[nameOf(uuid)];
          if (seconds !== undefined) ending.set(uuid, elapsed + seconds * 1000);
        },
        destroy: async (uuid) => {
          events.push(`${elapsed / 1000} ${nameOf(uuid)} loses its power`);
          const vm = fake.vms.get(uuid);
          if (vm !== undefined) vm.state = 'shut-off';
        },
      },
    };
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('stops those last that others depend on', async () => {
    await stopVms(host, policy);
    expect(events).toEqual(['0 web is asked', '5 web is off', '5 db is asked', '8 db is off']);
  });

  it('waits with its first tier for the later tiers of other hosts', async () => {
    await stopVms(host, policy, () => (elapsed < 40_000 ? [1] : []));
    expect(events).toEqual(['0 web is asked', '5 web is off', '40 db is asked', '43 db is off']);
  });

  it('asks a guest again that was still booting', async () => {
    const { hypervisor } = host;
    const shutdown = async (uuid: string): Promise<void> => {
      const isBooting = uuid === uuids.web && elapsed < 10_000;
      if (!isBooting) await hypervisor.shutdown(uuid);
    };
    host.hypervisor = { ...hypervisor, shutdown };
    await stopVms(host, policy);
    expect(events).toEqual(['30 web is asked', '35 web is off', '35 db is asked', '38 db is off']);
  });

  it('powers off a VM that does not shut down, and still gives the others their time', async () => {
    fake.define(uuids.deaf, 'deaf');
    await stopVms(host, policy);
    expect(events).toEqual([
      '0 web is asked',
      '0 deaf is asked',
      '5 web is off',
      ...[30, 60, 90, 120].map((second) => `${second} deaf is asked`),
      '150 db is asked',
      '150 deaf is asked',
      '153 db is off',
      ...[180, 210, 240, 270].map((second) => `${second} deaf is asked`),
      '300 deaf loses its power',
    ]);
  });

  it('keeps waiting if libvirt does not answer once', async () => {
    const { hypervisor } = host;
    let asked = 0;
    const vms = () =>
      asked++ % 3 === 0
        ? Promise.reject(new MinimeError({ kind: 'timeout', message: 'virsh gave no answer.' }))
        : hypervisor.vms();
    host.hypervisor = { ...hypervisor, vms };
    await stopVms(host, policy);
    expect(events.map((event) => event.replace(/^\d+ /, ''))).toEqual([
      'web is asked',
      'web is off',
      'db is asked',
      'db is off',
    ]);
  });

  it('waits for a guest that the hypervisor has paused for a moment', async () => {
    const web = fake.vms.get(uuids.web);
    if (web !== undefined) Object.assign(web, { state: 'paused', pause: { reason: 'busy', disks: [] } });
    await stopVms(host, policy);
    expect(events).toEqual(['0 web is asked', '5 web is off', '5 db is asked', '8 db is off']);
  });

  it('does not wait for a paused guest', async () => {
    const web = fake.vms.get(uuids.web);
    if (web !== undefined) web.state = 'paused';
    delete takes.web;
    await stopVms(host, policy);
    expect(events).toEqual(['0 db is asked', '3 db is off', '3 web loses its power']);
  });
});
