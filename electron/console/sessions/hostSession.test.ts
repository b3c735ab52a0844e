import { afterEach, describe, expect, test, vi } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import { HOST_PROTOCOL } from '../../../src/contract/host-api/hostProtocol.ts';
import { scriptedSession } from '../testing/scriptedSession.ts';
import { loadSection, scriptedVmcl } from '../testing/scriptedVmcl.ts';

const vms = { vms: [] };
const unreachable = { kind: 'unreachable' as const, message: 'Gone.' };

afterEach(() => void vi.useRealTimers());

describe('the session of a host', () => {
  test('shows the states of the connection', () => {
    const { link, session, connections } = scriptedSession();
    session.connect();
    link.set({ state: 'awaiting-admin' });
    link.set({ state: 'reconnecting', error: unreachable, attempt: 2, nextAttemptAt: 5 });
    link.set({ state: 'failed', error: { kind: 'host-key-changed', message: 'Changed.' } });
    expect(connections.map((connection) => connection.state)).toEqual([
      'connecting',
      'awaiting-admin',
      'reconnecting',
      'failed',
    ]);
    expect(connections[2]).toMatchObject({ error: unreachable, attempt: 2, nextAttemptAt: 5 });
    expect(() => session.remote()).toThrow('not connected');
  });

  test('is online with the sections that vmcl reports', async () => {
    const { link, session, serve, reached, onSection } = scriptedSession();
    serve({ sections: { load: loadSection, vms } });
    link.set({ state: 'connected', privilege: 'sudo' });
    const view = await reached('online');
    expect(view.connection).toMatchObject({ vmclVersion: '1.2.3', privilege: 'sudo' });
    expect(view.sections).toEqual({ load: loadSection, vms });
    expect(view.lastHeardAt).toBe(1000);
    expect(onSection.mock.calls.map(([name]) => name)).toEqual(['load', 'vms']);
    expect(session.remote()).toBe(link);
    expect((await session.vmcl().call('hello', { protocol: 1, consoleVersion: '0' })).host).toBe('n1');
  });

  test.each([
    [1500, undefined],
    [61_000, 60_000],
    [-59_000, -60_000],
  ])('shows how far the clock of the host is ahead: %i', async (at, clockAheadMs) => {
    const { link, serve, reached } = scriptedSession();
    serve({ at });
    link.set({ state: 'connected', privilege: 'root' });
    expect((await reached('online')).connection.clockAheadMs).toBe(clockAheadMs);
  });

  test('is bare if vmcl is not installed, and online after deployment', async () => {
    const { link, session, serve, reached } = scriptedSession();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('bare');
    expect(() => session.vmcl()).toThrow('not installed');
    serve();
    session.refresh();
    await reached('online');
  });

  test('is bare again, and forgets all sections, after vmcl was removed', async () => {
    const { link, session, serve, reached } = scriptedSession();
    const box = serve();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('online');
    link.serve = null;
    session.refresh();
    const view = await reached('bare');
    expect(view.sections).toEqual({});
    expect(view.lastHeardAt).toBeNull();
    await box.current.closedByConsole;
  });

  test('is not taken for bare if the host cannot even look whether vmcl is there', async () => {
    const { link, serve, reached } = scriptedSession();
    serve();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('online');
    link.set({ state: 'reconnecting', error: unreachable });
    // The host is short of memory, or is just shutting down, and ends the command.
    link.exec = () => Promise.resolve({ code: 137, stdout: '', stderr: '' });
    link.set({ state: 'connected', privilege: 'root' });
    await vi.waitFor(async () => {
      const { connection, sections } = await reached('reconnecting');
      expect(connection.error).toMatchObject({ kind: 'tool-failed', host: 'n1' });
      expect(sections.load).toEqual(loadSection);
    });
  });

  test('fails with a remedy if there is no root access', async () => {
    const { link, session, reached } = scriptedSession();
    link.set({ state: 'connected', privilege: 'none' });
    const view = await reached('failed');
    expect(view.connection.error).toMatchObject({ kind: 'not-permitted', host: 'n1' });
    expect(view.connection.error?.remedy).toContain('sudo');
    // A new login is made to check root access again, not just a restart of vmcl.
    session.connect();
    expect(link.state.state).toBe('connecting');
    link.serve = () => scriptedVmcl().remote;
    link.set({ state: 'connected', privilege: 'sudo' });
    await reached('online');
  });

  test('needs no root access if the host is read-only', async () => {
    const { link, reached, serve } = scriptedSession({ readOnly: true });
    const openStream = vi.spyOn(link, 'openStream');
    serve();
    link.set({ state: 'connected', privilege: 'none' });
    await reached('online');
    expect(openStream.mock.calls[0]).toMatchObject([
      ['sudo', '-n', '--', '/usr/sbin/vmcl', 'serve', '--read-only'],
      expect.any(String),
      { asRoot: false },
    ]);
  });

  test('does not try a refused sudo password again, which could lock the account', async () => {
    vi.useFakeTimers();
    const { link, session } = scriptedSession();
    let starts = 0;
    link.serve = () => {
      starts += 1;
      throw new MinimeError({ kind: 'auth-failed', message: 'The sudo password for n1 is wrong.' });
    };
    link.set({ state: 'connected', privilege: 'sudo-password' });
    await vi.advanceTimersByTimeAsync(100_000);
    expect(session.view().connection).toMatchObject({ state: 'failed', error: { kind: 'auth-failed' } });
    expect(starts).toBe(1);
    // The admin enters the new password at the next login.
    session.connect();
    expect(link.state.state).toBe('connecting');
  });

  test('logs in again when the admin connects after the account has lost its root access', async () => {
    const { link, session, reached } = scriptedSession();
    link.serve = () => {
      throw new MinimeError({ kind: 'not-permitted', message: 'sudo wants a password.' });
    };
    link.set({ state: 'connected', privilege: 'sudo' });
    await reached('reconnecting');
    session.connect();
    expect(link.state.state).toBe('connecting');
  });

  test.each([
    [HOST_PROTOCOL + 1, 'newer Minime'],
    [HOST_PROTOCOL - 1, 'Update the host program'],
  ])('does not continue with protocol %i', async (protocol, remedy) => {
    const { link, serve, reached } = scriptedSession();
    const box = serve({ protocol, version: '9.9.9' });
    link.set({ state: 'connected', privilege: 'root' });
    const view = await reached('version-mismatch');
    expect(view.connection).toMatchObject({
      vmclVersion: '9.9.9',
      error: { kind: 'protocol-mismatch', remedy: expect.stringContaining(remedy) },
    });
    expect(view.sections).toEqual({});
    await box.current.closedByConsole;
  });

  test('does not continue with a vmcl whose answers it cannot understand', async () => {
    const { link, serve, reached } = scriptedSession();
    serve({ version: '0.9.0', errors: ['no finding'] as never });
    link.set({ state: 'connected', privilege: 'root' });
    expect((await reached('version-mismatch')).connection).toMatchObject({
      vmclVersion: '0.9.0',
      error: { kind: 'protocol-mismatch', host: 'n1' },
    });
  });

  test('keeps the last sections with their age when the host is lost', async () => {
    const { clock, link, serve, reached, onSection } = scriptedSession();
    serve();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('online');
    clock.set(9000);
    link.set({ state: 'reconnecting', error: unreachable, attempt: 1, nextAttemptAt: 10_000 });
    const view = await reached('reconnecting');
    expect(view).toMatchObject({ lastHeardAt: 1000, sections: { load: loadSection } });
    expect(view.connection.since).toBe(9000);
    expect(onSection).toHaveBeenCalledTimes(1);
  });

  test('accepts pushed sections, but rejects an invalid one and shows the problem', async () => {
    const { link, serve, reached, onSection, session, connections } = scriptedSession();
    const box = serve();
    link.set({ state: 'connected', privilege: 'root' });
    await reached('online');
    const push = (data: unknown) =>
      box.current.connection.sendNotification('section', { section: 'vms', at: 1, data });
    await push({ vms: 'many' });
    await vi.waitFor(() => expect(connections.at(-1)?.problems).toHaveLength(1));
    expect(connections.at(-1)).toMatchObject({
      state: 'online',
      problems: [{ id: 'section-not-understood', subject: 'vms', host: 'n1' }],
    });
    expect(session.view().sections.vms).toBeUndefined();
    await push(vms);
    await vi.waitFor(() => expect(onSection).toHaveBeenLastCalledWith('vms', 1000, vms));
    await vi.waitFor(() => expect(connections.at(-1)?.problems).toBeUndefined());
  });

  test('shows the problems of the SSH connection', async () => {
    const { link, serve, reached } = scriptedSession();
    const problems = [{ id: 'ssh-config-not-followed', severity: 'info', title: 'Line 3.' } as const];
    serve();
    link.set({ state: 'connected', privilege: 'root', problems });
    expect((await reached('online')).connection.problems).toEqual(problems);
  });

  test('shows which sections the host could not read, until they arrive', async () => {
    const { link, serve, reached, connections } = scriptedSession();
    const error = {
      id: 'section-vms' as const,
      severity: 'error' as const,
      subject: 'vms',
      title: 'libvirt does not answer.',
    };
    const box = serve({ errors: [error] });
    link.set({ state: 'connected', privilege: 'root' });
    expect((await reached('online')).connection.problems).toEqual([{ ...error, host: 'n1' }]);
    await box.current.connection.sendNotification('section', { section: 'vms', at: 1, data: vms });
    await vi.waitFor(() => expect(connections.at(-1)?.problems).toBeUndefined());
  });
});
