import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { ScriptedAdmin } from '../testing/console.ts';
import { useFixture } from '../testing/fixture.ts';
import type { TestKey } from '../testing/users.ts';

describe('a login with ssh_config', () => {
  const t = useFixture();
  let key: TestKey;
  beforeAll(() => {
    key = t.home.newKey('id_ed25519');
    t.sshd.authorize(t.user.name, [key.publicKey]);
  });

  /** `lines` come first in the file. */
  function hostWith(lines: string, admin = new ScriptedAdmin()) {
    const usual = `Match all\n HostName 127.0.0.1\n Port ${t.sshd.port}\n User ${t.user.name}\n`;
    writeFileSync(join(t.home.ssh, 'config'), `${lines}\n${usual}`, { mode: 0o600 });
    return t.console.host({ address: 'kvm1' }, admin);
  }
  const firstLine = () => `${t.home.ssh}/config, line 1`;

  it.each([
    ['BindAddress 127.0.0.7', '127.0.0.7'],
    ['BindInterface lo', '127.0.0.1'],
    ['Match exec true\n BindAddress 127.0.0.8', '127.0.0.8'],
  ])('comes from the address that it asks for: %s', async (lines, source) => {
    const host = hostWith(lines);
    await host.connect();
    expect((await host.run(['printenv', 'SSH_CLIENT'])).stdout.split(' ')[0]).toBe(source);
    expect(host.state.problems).toBeUndefined();
  });

  it('names an interface that is missing, and keeps to the IP version', async () => {
    await expect(hostWith('BindInterface missing0').connect()).rejects.toThrow(firstLine());
    await expect(hostWith('AddressFamily inet6').connect()).rejects.toThrow('IPv6 only');
  });

  it('tries the methods in its order, and none that it switches off', async () => {
    const admin = new ScriptedAdmin({ password: [t.user.password, t.user.password] });
    await hostWith('PreferredAuthentications password,publickey', admin).connect();
    expect(admin.questions[0]?.purpose).toBe('password');
    await expect(hostWith('PreferredAuthentications hostbased').connect()).rejects.toMatchObject({
      kind: 'auth-failed',
      info: { cause: expect.stringContaining('The SSH configuration allows: nothing') },
    });
  });

  it('names the lines that it does not follow if the login fails', async () => {
    const host = hostWith('CertificateFile /cert\nIdentityFile none\nPreferredAuthentications publickey');
    await expect(host.connect()).rejects.toMatchObject({
      kind: 'auth-failed',
      info: { cause: expect.stringContaining(`does not follow ${firstLine()} (CertificateFile)`) },
    });
  });

  it('names a guard that it does not follow although the login works', async () => {
    const host = hostWith('RevokedHostKeys /revoked');
    await host.connect();
    expect(host.state.problems).toMatchObject([
      { id: 'ssh-config-not-followed', cause: expect.stringContaining(firstLine()) },
    ]);
  });

  it('asks about no new host if it forbids them', async () => {
    const admin = new ScriptedAdmin();
    await expect(hostWith('StrictHostKeyChecking yes\nHostKeyAlias new', admin).connect()).rejects.toThrow(
      firstLine(),
    );
    expect(admin.hostKeys).toEqual([]);
  });

  it.each([
    ['as ssh files it', 'plain', () => 'plain'],
    ['as earlier releases filed it', 'ported', () => `[ported]:${t.sshd.port}`],
  ])('refuses a changed key under a HostKeyAlias %s', async (_, alias, name) => {
    appendFileSync(t.home.knownHosts, `${name()} ${key.publicKey}\n`);
    await expect(hostWith(`HostKeyAlias ${alias}`).connect()).rejects.toMatchObject({
      kind: 'host-key-changed',
    });
  });
});
