import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import { type HostPowerOrder, runHostPower } from './hostPower.ts';
import { switchHost } from './switchHost.ts';

/**
 * A host with one VM that cannot be migrated. `leave` provides the answer to `maintenance.leave`. `underWay`: what is
 * being migrated already.
 */
const sessionWith = (leave: () => Promise<unknown>, underWay: object = {}) => {
  const moves = { startedAt: 1, endedAt: 2, vms: [] };
  const view = { sections: { vms: { vms: [{ name: 'db', state: 'running' }] }, failover: underWay } };
  const call = (name: string) => {
    if (name === 'maintenance.leave') return leave();
    view.sections.failover = { moves };
    return Promise.resolve({});
  };
  return { view: () => view, vmcl: () => ({ call }) } as unknown as HostSession;
};

it.each([
  ['goes back into service if its VMs cannot leave it', () => Promise.resolve({}), []],
  [
    'goes back into service if VMs were leaving it already, and this one cannot',
    () => Promise.resolve({}),
    [],
    { moves: { startedAt: 1, vms: [] } },
  ],
  [
    'is reported if it cannot go back into service either',
    () => Promise.reject(new MinimeError({ kind: 'unreachable', message: 'n1 does not answer.' })),
    [{ id: 'host-left-in-maintenance', host: 'n1', cause: 'n1 does not answer.' }],
  ],
])('a host %s', async (_, leave, expected, underWay?: object) => {
  const findings: Finding[] = [];
  const order = { node: 'n1', action: 'reboot', withVms: false, by: 'admin' } as const;
  const switchHost = () => Promise.reject(new Error('it must stay up'));
  const operation = {
    signal: new AbortController().signal,
    step: () => undefined,
    finding: (finding: Finding) => void findings.push(finding),
  };
  const hasLeft = () => false;
  await expect(
    runHostPower({ ...order, session: sessionWith(leave, underWay), switchHost, hasLeft }, operation),
  ).rejects.toMatchObject({
    kind: 'conflict',
    info: { message: 'n1 was not rebooted: db still runs on it.' },
  });
  expect(findings).toMatchObject(expected);
  expect(findings).toHaveLength(expected.length);
});

describe('a host without VMs', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  /** Orders its shutdown. The connection to it is lost at the same moment. */
  const shutDown = (more: Partial<HostPowerOrder>) => {
    const view = { connection: { state: 'online' }, sections: { vms: { vms: [] } } };
    const session = { view: () => view, vmcl: () => ({ call: () => Promise.resolve({}) }) };
    const findings: Finding[] = [];
    const order: HostPowerOrder = {
      ...{ session: session as unknown as HostSession, node: 'n1', action: 'shut-down', by: 'admin' },
      ...{ withVms: false, hasLeft: () => false },
      switchHost: async () => {
        view.connection.state = 'reconnecting';
      },
      ...more,
    };
    const done = runHostPower(order, {
      signal: new AbortController().signal,
      step: () => undefined,
      finding: (finding) => void findings.push(finding),
    });
    return { done, findings };
  };

  it('counts as shut down once the other hosts have seen it leave, not when the console loses touch', async () => {
    let hasLeft = false;
    const { done, findings } = shutDown({ hasLeft: () => hasLeft });
    await vi.advanceTimersByTimeAsync(60_000);
    expect(findings).toEqual([]);
    hasLeft = true;
    await vi.advanceTimersByTimeAsync(1_000);
    await done;
    expect(findings).toMatchObject([{ id: 'host-stays-in-maintenance' }]);
  });

  it('is reported as still in maintenance if it cannot be switched off', async () => {
    const error = new MinimeError({ kind: 'tool-failed', message: 'systemctl failed on n1.' });
    const { done, findings } = shutDown({ switchHost: () => Promise.reject(error) });
    await expect(done).rejects.toBe(error);
    expect(findings).toMatchObject([{ id: 'host-left-in-maintenance', cause: 'systemctl failed on n1.' }]);
  });

  it('is not switched off without a connection', async () => {
    const error = new MinimeError({ kind: 'unreachable', message: 'n1 is not connected.' });
    const session = {
      remote: () => {
        throw error;
      },
    } as unknown as HostSession;
    const { signal } = new AbortController();
    await expect(switchHost(session, 'shut-down', { node: 'n1', signal })).rejects.toBe(error);
  });
});

it.each([
  ['a guest ignores its shutdown', { problem: { message: 'db runs on.' } }, 'stays up'],
  ['it refuses the reboot', {}, 'refused'],
  ['the admin cancels', { cancels: true }, 'abort'],
  ['it refuses the reboot, and tells if it refuses that too', { isStuck: true }, 'No start.'],
])('a single host starts its VMs again if %s', async (_, { problem, cancels, isStuck }, error) => {
  const cancel = new AbortController();
  const vms = [
    { uuid: 'db', state: 'running', protection: { findings: [] } },
    { uuid: 'off', state: 'shut-off' },
  ];
  const orders = [];
  const call = async (_name, { action, uuids }, { signal }) => {
    signal?.throwIfAborted();
    orders.push(`${action} ${uuids}`);
    if (isStuck && action === 'start') throw new MinimeError({ kind: 'conflict', message: 'No start.' });
    if (cancels) cancel.abort();
    return { results: [{ uuid: 'db', problem }] };
  };
  const session = {
    view: () => ({ sections: { cluster: { alone: true }, vms: { vms } } }),
    vmcl: () => ({ call }),
  };
  const order = {
    session,
    node: 'n1',
    action: 'reboot',
    switchHost: () => Promise.reject(new Error('refused')),
  };
  await expect(
    runHostPower(order, { signal: cancel.signal, step: () => undefined, finding: () => undefined }),
  ).rejects.toThrow(error);
  expect(orders).toEqual(['shut-down db', 'start db']);
});

it.each([
  ['paused', []],
  ['suspended', []],
  ['running', [{ id: 'vm-transient' }]],
])('a single host stops no VM if one is %s with %j', async (state, findings) => {
  const vms = [
    { name: 'db', state: 'running', protection: { findings: [] } },
    { name: 'odd', state, protection: { findings } },
  ];
  const session = { view: () => ({ sections: { cluster: { alone: true }, vms: { vms } } }) };
  await expect(runHostPower({ session, node: 'n1', action: 'reboot' }, {})).rejects.toThrow(
    'n1 stays up: odd cannot',
  );
});
