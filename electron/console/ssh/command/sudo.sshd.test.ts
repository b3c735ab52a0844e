import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { ScriptedAdmin } from '../testing/console.ts';
import { useFixture } from '../testing/fixture.ts';
import { TestUser } from '../testing/users.ts';

describe('root access', () => {
  const t = useFixture();
  afterEach(() => t.user.denySudo());

  /** Logs in with a key, so that no password is known. */
  function withKey(admin: ScriptedAdmin) {
    const key = t.home.newKey(`sudo-${Math.random()}`);
    t.sshd.authorize(t.user.name, [key.publicKey]);
    return t.console.host(t.address({ identityFile: key.file }), admin);
  }
  const stdin = `first line\n${'x'.repeat(200_000)}\n\0end`;

  it('needs no sudo when logged in as root', async () => {
    const key = t.home.newKey('root');
    t.sshd.authorize('root', [key.publicKey]);
    const host = t.console.host(t.address({ user: 'root', identityFile: key.file }));
    await host.connect();
    expect(host.state.privilege).toBe('root');
    expect((await host.run(['id', '-u'], { asRoot: true })).stdout).toBe('0\n');
  });

  it('works through sudo without a password', async () => {
    t.user.allowSudo('ALL=(ALL) NOPASSWD: ALL');
    const admin = new ScriptedAdmin();
    const host = withKey(admin);
    await host.connect();
    expect(host.state.privilege).toBe('sudo');
    expect(admin.questions).toEqual([]);
    expect((await host.run(['id', '-u'], { asRoot: true })).stdout).toBe('0\n');
    expect((await host.run(['id', '-u'])).stdout).toBe(`${t.user.uid}\n`);
    expect((await host.run(['cat'], { asRoot: true, stdin })).stdout).toBe(stdin);
  });

  it.each([
    ['', []],
    ['with its own terminal', ['Defaults:USER use_pty']],
    ['without', ['Defaults:USER !use_pty']],
    ['and a lecture', ['Defaults:USER lecture=always']],
  ])('works through sudo with a password, asking until it is right %s', async (_, defaults) => {
    t.user.allowSudo('ALL=(ALL) ALL', defaults);
    const admin = new ScriptedAdmin({ sudo: ['wrong-one', t.user.password] });
    admin.remember = true;
    const host = withKey(admin);
    await host.connect();
    expect(host.state.privilege).toBe('sudo-password');
    expect(admin.questions).toMatchObject([
      { purpose: 'sudo', user: t.user.name, canRemember: true },
      { purpose: 'sudo', problem: 'sudo did not accept this password.' },
    ]);
    expect(t.console.store.values.get(`sudo:${t.user.name}@127.0.0.1:${t.sshd.port}`)).toBe(t.user.password);
    t.console.store.values.clear();

    expect(await host.exec(['sh', '-c', 'id -u; echo err >&2; exit 5'], { asRoot: true })).toEqual({
      ...{ code: 5, stdout: '0\n', stderr: 'err\n' },
    });
    expect((await host.run(['cat'], { asRoot: true, stdin })).stdout).toBe(stdin);
    expect((await host.run(['cat'], { asRoot: true })).stdout).toBe('');
    const processes = await host.run(['ps', '-eo', 'args'], { asRoot: true });
    expect(processes.stdout).not.toContain(t.user.password);
  });

  it('tries the login password before asking', async () => {
    t.user.allowSudo('ALL=(ALL) ALL');
    const admin = new ScriptedAdmin({ password: [t.user.password] });
    const host = t.console.host(t.address(), admin);
    await host.connect();
    expect(host.state.privilege).toBe('sudo-password');
    expect(admin.questions.map(({ purpose }) => purpose)).toEqual(['password']);
  });

  it('does not pass the password to the program if sudo no longer asks for it', async () => {
    t.user.allowSudo('ALL=(ALL) ALL');
    const host = withKey(new ScriptedAdmin({ sudo: [t.user.password] }));
    await host.connect();
    t.user.allowSudo('ALL=(ALL) NOPASSWD: ALL');
    expect((await host.run(['cat'], { asRoot: true, stdin })).stdout).toBe(stdin);
  });

  it("does not try the program's input as a password after the password has changed", async () => {
    const other = new TestUser();
    onTestFinished(() => {
      t.console.close();
      other.remove();
    });
    const key = t.home.newKey('other');
    t.sshd.authorize(other.name, [key.publicKey]);
    other.allowSudo('ALL=(ALL) ALL');
    const address = t.address({ user: other.name, identityFile: key.file });
    const host = t.console.host(address, new ScriptedAdmin({ sudo: [other.password] }));
    await host.connect();
    other.setPassword('changed-meanwhile');
    const tried = host.run(['cat'], { asRoot: true, stdin: 'changed-meanwhile\nchanged-meanwhile\n' });
    await expect(tried).rejects.toMatchObject({
      kind: 'auth-failed',
      message: expect.stringContaining('sudo password'),
    });
  });

  it('ends a stream at once after the password has changed, instead of waiting for another one', async () => {
    t.user.allowSudo('ALL=(ALL) ALL');
    const host = withKey(new ScriptedAdmin({ sudo: [t.user.password] }));
    await host.connect();
    t.user.setPassword('changed-meanwhile');
    onTestFinished(() => t.user.setPassword(t.user.password));
    const opened = host.openStream(['cat'], 'preamble', { timeoutMs: 20_000 });
    await expect(opened).rejects.toMatchObject({
      kind: 'auth-failed',
      message: expect.stringContaining('sudo password'),
    });
  });

  it.each([
    ['a key', () => withKey(new ScriptedAdmin({ sudo: [t.user.password] }))],
    [
      'the same password',
      () => t.console.host(t.address(), new ScriptedAdmin({ password: [t.user.password] })),
    ],
  ])('is restored without the keyring after a login with %s', async (_, login) => {
    t.user.allowSudo('ALL=(ALL) ALL');
    const host = login();
    await host.connect();
    // The keyring may be locked by now, and would ask the admin to unlock it.
    const opened = vi.spyOn(t.console.store, 'get');
    onTestFinished(() => opened.mockRestore());
    const restored = new Promise<void>((resolve) => {
      host.onState(({ state }) => void (state === 'connected' && resolve()));
    });
    t.sshd.breakConnections();
    await restored;
    expect(host.state.privilege).toBe('sudo-password');
    expect(opened).not.toHaveBeenCalled();
  });

  it('is missing if sudo does not allow the account', async () => {
    const admin = new ScriptedAdmin({ password: [t.user.password], sudo: [] });
    const host = t.console.host(t.address(), admin);
    await host.connect();
    expect(host.state).toMatchObject({ state: 'connected', privilege: 'none' });
    await expect(host.run(['true'], { asRoot: true })).rejects.toMatchObject({
      kind: 'not-permitted',
      info: {
        host: '127.0.0.1',
        cause: expect.stringContaining('sudo does not allow'),
        remedy: expect.stringContaining('group sudo'),
      },
    });
    await expect(host.readFile('/etc/hostname')).rejects.toMatchObject({ kind: 'not-permitted' });
    expect((await host.run(['echo', 'fine'])).stdout).toBe('fine\n');
  });

  it('is not needed for the one command that sudo allows, and no password is asked for', async () => {
    t.user.allowSudo('ALL=(root) NOPASSWD: /usr/bin/id -u');
    const key = t.home.newKey('viewer');
    t.sshd.authorize(t.user.name, [key.publicKey]);
    const admin = new ScriptedAdmin();
    const host = t.console.host(t.address({ identityFile: key.file }), admin, { needsRoot: false });
    await host.connect();
    const open = (...argv: string[]) =>
      host.openStream(['sudo', '-n', '--', '/usr/bin/id', ...argv], '0', { asRoot: false });
    const allowed = await open('-u');
    allowed.close();
    await allowed.closed;
    await expect(open('-g')).rejects.toMatchObject({
      kind: 'tool-failed',
      info: { cause: expect.stringContaining('password is required') },
    });
    expect(admin.questions).toEqual([]);
  });

  it('is missing if the password is wrong three times or not entered', async () => {
    t.user.allowSudo('ALL=(ALL) ALL');
    for (const answers of [['wrong-one', 'wrong-two', 'wrong-three', 'wrong-four'], [null]]) {
      const admin = new ScriptedAdmin({ sudo: answers });
      const host = withKey(admin);
      await host.connect();
      expect(host.state.privilege).toBe('none');
      expect(admin.questions.length).toBeLessThanOrEqual(3);
      await expect(host.run(['true'], { asRoot: true })).rejects.toThrow(/sudo password|root access/);
    }
  });

  it('is missing if sudo requires a terminal', async () => {
    t.user.allowSudo('ALL=(ALL) NOPASSWD: ALL', ['Defaults:USER requiretty']);
    const host = withKey(new ScriptedAdmin());
    await host.connect();
    await expect(host.run(['true'], { asRoot: true })).rejects.toMatchObject({
      kind: 'not-permitted',
      info: { cause: expect.stringContaining('requiretty'), remedy: expect.stringContaining('sudoers') },
    });
  });
});
