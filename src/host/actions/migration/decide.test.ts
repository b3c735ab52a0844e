import { describe, expect, it } from 'vitest';
import { initialPolicy, type Policy } from '../../../contract/cluster/policy.ts';
import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { type Candidate, decideMoves, type MovesView } from './decide.ts';

const gib = 2 ** 30;

function host(name: string, freeGib: number, more: Partial<HostSurvey> = {}): HostSurvey {
  return {
    host: name,
    at: 0,
    memoryTotal: 64 * gib,
    memoryFree: freeGib * gib,
    cores: 8,
    cpuPercent: 5,
    running: [],
    ...more,
  };
}

const vm = (uuid: string, memoryGib: number, more: Partial<Candidate> = {}): Candidate => ({
  uuid,
  name: uuid,
  memory: memoryGib * gib,
  vcpus: 1,
  cpuPercent: 1,
  excluded: [],
  ...more,
});

const decide = (view: Partial<MovesView>): Record<string, string> =>
  Object.fromEntries(
    decideMoves({
      self: 'n1',
      surveys: [host('n1', 32), host('n2', 32), host('n3', 16)],
      silent: [],
      policy: initialPolicy,
      candidates: [],
      inTransit: [],
      ...view,
    }).map((decision) => [decision.uuid, 'to' in decision ? `→ ${decision.to}` : `stays: ${decision.stays}`]),
  );

const policyWith = (vms: Policy['rules']['vms']): Policy => ({
  ...initialPolicy,
  rules: { vms, groups: [] },
});

describe('the target of a move', () => {
  it('is a busy host only if an admin chose it, and never one without enough memory', () => {
    const surveys = [host('n1', 32), host('n2', 32, { cpuPercent: 99 }), host('n3', 1)];
    const to = (name: string, chosen?: true) =>
      decide({ surveys, candidates: [vm('web', 4, { to: name, ...(chosen ? { chosen } : {}) })] })['web'];
    expect(to('n2')).toContain('stays');
    expect(to('n2', true)).toBe('→ n2');
    expect(to('n3', true)).toContain('stays');
  });

  it('is never the host that the VMs leave', () => {
    expect(decide({ candidates: [vm('a', 4), vm('b', 4)] })).toEqual({ a: '→ n2', b: '→ n2' });
  });

  it('has enough huge pages for all VMs that move there', () => {
    const running = ['a', 'b'].map((uuid) => ({ uuid, name: uuid, memory: 0, vcpus: 1, starting: false }));
    const pages = (free: number) => [{ type: 'huge pages of 2 MiB', needed: 1024, free }];
    const trials = (free: number) => ({
      trials: running.map(({ uuid }) => ({ uuid, devices: pages(free) })),
    });
    const surveys = [host('n1', 32, { running }), host('n2', 32, trials(1500)), host('n3', 16, trials(1500))];
    const [a, b] = [vm('a', 0), vm('b', 0)];
    expect(Object.values(decide({ surveys, candidates: [a, b] })).sort()).toEqual(['→ n2', '→ n3']);
    expect(decide({ surveys, candidates: [b], inTransit: [{ vm: a, to: 'n2' }] })).toEqual({ b: '→ n3' });
  });

  it('is a host with room; a VM without one stays, with a reason for every host', () => {
    expect(decide({ candidates: [vm('a', 20), vm('b', 13), vm('c', 40)] })).toEqual({
      a: '→ n2',
      b: '→ n3',
      c: 'stays: n2: 28 GiB too little memory (2 GiB must stay free). n3: 37 GiB too little memory (2 GiB must stay free)',
    });
  });

  it('takes into account VMs that are already moving', () => {
    const onTheWay = [{ vm: vm('x', 25), to: 'n2' }];
    expect(decide({ candidates: [vm('a', 10)], inTransit: onTheWay })).toEqual({ a: '→ n3' });
  });

  it('is not a host that takes no VMs now, is silent, or cannot run this VM', () => {
    const surveys = [
      host('n1', 32),
      host('n2', 32, { unavailable: 'n2 is in maintenance.' }),
      host('n3', 16),
    ];
    expect(decide({ surveys, candidates: [vm('a', 4)] })).toEqual({ a: '→ n3' });
    const excluded = [{ host: 'n3', reason: 'n3 has no network bridge vmbr0' }];
    expect(decide({ surveys, candidates: [vm('a', 4, { excluded })] })).toEqual({
      a: 'stays: n2: n2 is in maintenance. n3: n3 has no network bridge vmbr0',
    });
    const silent = [{ host: 'n4', unavailable: 'it does not answer' }];
    expect(decide({ surveys: [host('n1', 32)], silent, candidates: [vm('a', 4)] })).toEqual({
      a: 'stays: n4: it does not answer',
    });
    expect(decide({ surveys: [host('n1', 32)], candidates: [vm('a', 4)] })).toEqual({
      a: 'stays: There is no other host.',
    });
  });

  it('is the requested host, or none', () => {
    expect(decide({ candidates: [vm('a', 4, { to: 'n3' })] })).toEqual({ a: '→ n3' });
    expect(decide({ candidates: [vm('a', 20, { to: 'n3' })] })).toEqual({
      a: 'stays: n3: 4 GiB too little memory (2 GiB must stay free)',
    });
    expect(decide({ candidates: [vm('a', 4, { to: 'n9' })] })).toEqual({ a: 'stays: n9 is not there.' });
  });

  it('may exceed its CPU threshold if the VM has to leave, but not if the host was requested', () => {
    const surveys = [host('n1', 32), host('n2', 32, { cpuPercent: 95 })];
    expect(decide({ surveys, candidates: [vm('a', 4)] })).toEqual({ a: '→ n2' });
    expect(decide({ surveys, candidates: [vm('a', 4, { to: 'n2' })] })).toEqual({
      a: 'stays: n2: CPU use would be about 96 %, the threshold is 90 %',
    });
  });

  it('of a VM that has to leave does not depend on VMs that can wait', () => {
    const surveys = [host('n1', 32), host('n2', 32, { cpuPercent: 95 }), host('n3', 1, { cpuPercent: 95 })];
    const candidates = [vm('home', 4, { to: 'n2' }), vm('chosen', 4, { to: 'n2', chosen: true }), vm('a', 4)];
    expect(decide({ surveys, candidates })).toEqual({
      a: '→ n2',
      chosen: '→ n2',
      home: expect.stringContaining('CPU use'),
    });
    const running = [{ uuid: 'b', name: 'b', memory: gib, vcpus: 1, starting: false }];
    const policy: Policy = {
      ...initialPolicy,
      rules: { vms: {}, groups: [{ name: 'pair', kind: 'keep-apart-if-possible', vms: ['a', 'b'] }] },
    };
    const apart = [host('n1', 32), host('n2', 32, { running })];
    expect(decide({ surveys: apart, policy, candidates: [vm('home', 4, { to: 'n2' }), vm('a', 4)] })).toEqual(
      {
        a: '→ n2',
        home: '→ n2',
      },
    );
  });

  it('is decided for the most urgent VM first, which then takes memory from the others', () => {
    const candidates = [vm('home', 20, { to: 'n2' }), vm('urgent', 20)];
    expect(decide({ candidates })).toEqual({ urgent: '→ n2', home: expect.stringContaining('memory') });
  });

  it('follows the rules, except those that only apply to failovers', () => {
    const policy = policyWith({ a: { restart: 'leave-down' }, b: { allowedHosts: ['n3'] } });
    expect(decide({ policy, candidates: [vm('a', 4), vm('b', 4)] })).toEqual({ a: '→ n2', b: '→ n3' });
    expect(decide({ policy, candidates: [vm('b', 4, { to: 'n2' })] })).toEqual({
      b: 'stays: n2: it is not one of the allowed hosts',
    });
  });

  it('is missing, with the reason, if the VM cannot be moved', () => {
    const candidates = [vm('a', 4, { unmovable: 'Disk vda is not on shared storage' })];
    expect(decide({ candidates })).toEqual({ a: 'stays: Disk vda is not on shared storage' });
  });

  it('is only decided for VMs that were requested to move', () => {
    const running = [{ uuid: 'z', name: 'z', memory: gib, vcpus: 1, starting: false }];
    const surveys = [host('n1', 32, { running }), host('n2', 32)];
    expect(decide({ surveys, candidates: [vm('a', 4)] })).toEqual({ a: '→ n2' });
  });
});
