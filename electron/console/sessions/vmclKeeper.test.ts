import { afterEach, describe, expect, test, vi } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import { HOST_PROTOCOL } from '../../../src/contract/host-api/hostProtocol.ts';
import { scriptedSession } from '../testing/scriptedSession.ts';
import { loadSection, scriptedVmcl } from '../testing/scriptedVmcl.ts';

afterEach(() => void vi.useRealTimers());

/** The wait before a restart. The streams go on by themselves. */
const onlyTimeouts: Parameters<typeof vi.useFakeTimers>[0] = { toFake: ['setTimeout', 'clearTimeout'] };

describe('the vmcl of a session', () => {
  test('continues to answer calls while it restarts vmcl', async () => {
    const { link, session, serve, reached } = scriptedSession();
    const box = serve();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('online');
    const first = box.current;
    let open: (() => void) | undefined;
    const next = scriptedVmcl({ version: '1.2.4' });
    link.serve = () =>
      new Promise((resolve) => {
        open = () => resolve(next.remote);
      });
    const hello = async () =>
      await session.vmcl().call('hello', { protocol: HOST_PROTOCOL, consoleVersion: '0' });
    session.refresh();
    await vi.waitFor(() => expect(open).toBeDefined());
    expect((await hello()).host).toBe('n1');
    expect(first.remote.stream.destroyed).toBe(false);
    open?.();
    await first.closedByConsole;
    expect(session.view().connection).toMatchObject({ state: 'online', vmclVersion: '1.2.4' });
    expect((await hello()).host).toBe('n1');
  });

  test('lets the old vmcl finish a call that it has begun', async () => {
    const { link, session, serve, reached } = scriptedSession();
    const box = serve();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('online');
    const [first, client] = [box.current, session.vmcl()];
    first.remote.stream.cork();
    const answer = client.call('hello', { protocol: HOST_PROTOCOL, consoleVersion: '0' });
    session.refresh();
    await vi.waitFor(() => expect(session.vmcl()).not.toBe(client));
    first.remote.stream.uncork();
    expect((await answer).host).toBe('n1');
    await first.closedByConsole;
    expect(session.view().connection.state).toBe('online');
  });

  test('starts vmcl again if the old one ends during the restart', async () => {
    const { link, session, serve, reached } = scriptedSession();
    const box = serve();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('online');
    const { serve: again } = link;
    link.serve = () => new Promise(() => undefined);
    vi.useFakeTimers(onlyTimeouts);
    session.refresh();
    box.current.end(0);
    await reached('reconnecting');
    expect(() => session.vmcl()).toThrow('not connected');
    link.serve = again;
    await vi.advanceTimersByTimeAsync(1000);
    await reached('online');
  });

  test('restarts vmcl when it ends, and shows its last output', async () => {
    const { link, serve, reached, connections } = scriptedSession();
    const box = serve();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('online');
    vi.useFakeTimers(onlyTimeouts);
    box.current.end(3, 'warming up\nout of memory\n');
    const view = await reached('reconnecting');
    expect(view.connection).toMatchObject({
      attempt: 1,
      nextAttemptAt: 2000,
      error: { kind: 'tool-failed', cause: 'out of memory' },
    });
    expect(view.sections.load).toEqual(loadSection);
    await vi.advanceTimersByTimeAsync(1000);
    await vi.waitFor(() => expect(connections.at(-1)?.state).toBe('online'));
    expect(box.starts).toBe(2);
  });

  test('waits longer after each failed start, and stops on disconnect', async () => {
    vi.useFakeTimers();
    const { link, session, connections } = scriptedSession();
    let starts = 0;
    link.serve = () => {
      starts += 1;
      throw new MinimeError({ kind: 'tool-failed', message: 'node: not found' });
    };
    link.set({ state: 'connected', privilege: 'root' });
    await vi.advanceTimersByTimeAsync(0);
    for (const wait of [1000, 2000, 5000, 10_000, 30_000, 30_000]) {
      expect((connections.at(-1)?.nextAttemptAt ?? 0) - 1000).toBe(wait);
      await vi.advanceTimersByTimeAsync(wait);
    }
    expect(starts).toBe(7);
    session.disconnect();
    expect(session.view().connection.state).toBe('disconnected');
    await vi.advanceTimersByTimeAsync(100_000);
    expect(starts).toBe(7);
    expect(vi.getTimerCount()).toBe(0);
  });

  test.each([
    ['bare', null],
    ['version-mismatch', () => scriptedVmcl({ protocol: HOST_PROTOCOL - 1 }).remote],
  ])('notices that another console has installed or updated vmcl on a host: %s', async (before, serves) => {
    vi.useFakeTimers();
    const { link, session, serve } = scriptedSession();
    link.serve = serves;
    link.set({ state: 'connected', privilege: 'root' });
    await vi.waitFor(() => expect(session.view().connection.state).toBe(before));
    serve();
    await vi.advanceTimersByTimeAsync(60_000);
    await vi.waitFor(() => expect(session.view().connection.state).toBe('online'));
  });

  test('tries an account that sudo refuses ever more rarely, but at once when the admin asks', async () => {
    vi.useFakeTimers();
    const { clock, link, session, connections } = scriptedSession({ readOnly: true });
    let starts = 0;
    link.serve = () => {
      starts += 1;
      throw new MinimeError({ kind: 'tool-failed', message: 'sudo: a password is required' });
    };
    link.set({ state: 'connected', privilege: 'none' });
    await vi.advanceTimersByTimeAsync(0);
    for (const wait of [60_000, 300_000, 1_800_000, 7_200_000, 7_200_000]) {
      expect(connections.at(-1)).toMatchObject({ state: 'reconnecting', error: { kind: 'not-permitted' } });
      expect((connections.at(-1)?.nextAttemptAt ?? 0) - clock.now()).toBe(wait);
      await vi.advanceTimersByTimeAsync(wait);
    }
    expect(starts).toBe(6);
    session.connect();
    link.set({ state: 'connected', privilege: 'none' });
    await vi.advanceTimersByTimeAsync(0);
    expect(starts).toBe(7);
  });

  test('also waits longer if vmcl ends each time soon after it has started', async () => {
    vi.useFakeTimers();
    const { clock, link, connections } = scriptedSession();
    link.serve = () => {
      const vmcl = scriptedVmcl();
      setTimeout(() => vmcl.end(1), 100);
      return vmcl.remote;
    };
    link.set({ state: 'connected', privilege: 'root' });
    await vi.advanceTimersByTimeAsync(20_000);
    const waits = connections.flatMap(({ state, nextAttemptAt }) =>
      state === 'reconnecting' ? [(nextAttemptAt ?? 0) - clock.now()] : [],
    );
    expect(waits).toEqual([1000, 2000, 5000, 10_000, 30_000]);
  });

  test('gives up a vmcl that hangs while its connection is still up', async () => {
    vi.useFakeTimers();
    const { clock, link, serve, session, connections } = scriptedSession();
    const box = serve();
    link.set({ state: 'connected', privilege: 'root' });
    await vi.waitFor(() => expect(session.view().connection.state).toBe('online'));
    clock.advance(16_000);
    await vi.advanceTimersByTimeAsync(15_000);
    expect(session.view().connection.state).toBe('online');
    box.current.hang();
    clock.advance(16_000);
    await vi.advanceTimersByTimeAsync(25_000);
    expect(connections.find((connection) => connection.state === 'reconnecting')?.error?.kind).toBe(
      'timeout',
    );
    session.disconnect();
  });

  test('gives it up too if the clock of this machine was set back meanwhile', async () => {
    vi.useFakeTimers();
    const { clock, link, serve, session, connections } = scriptedSession();
    const box = serve();
    link.set({ state: 'connected', privilege: 'root' });
    await vi.waitFor(() => expect(session.view().connection.state).toBe('online'));
    box.current.hang();
    clock.set(-3_600_000);
    await vi.advanceTimersByTimeAsync(25_000);
    expect(connections.some(({ state }) => state === 'reconnecting')).toBe(true);
    session.disconnect();
  });

  test('leaves no vmcl running that started after it was no longer needed', async () => {
    const { link, session } = scriptedSession();
    const vmcl = scriptedVmcl();
    let open: (() => void) | undefined;
    link.serve = () =>
      new Promise((resolve) => {
        open = () => resolve(vmcl.remote);
      });
    link.set({ state: 'connected', privilege: 'root' });
    await vi.waitFor(() => expect(open).toBeDefined());
    session.disconnect();
    open?.();
    await vmcl.closedByConsole;
    expect(session.view().connection.state).toBe('disconnected');
  });
});
