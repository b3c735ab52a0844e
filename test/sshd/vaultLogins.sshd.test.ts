import { execFileSync } from 'node:child_process';
import { chown, copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { TestSshd } from '../../electron/console/ssh/testing/sshd.ts';
import { TestUser } from '../../electron/console/ssh/testing/users.ts';
import { inlineZstd } from '../../scripts/build/hostProgram.ts';
import { waitingForStores } from '../../src/host/backup/restore/waitForStore.ts';
import { ordinaryLogins } from '../../src/host/backup/targets/remote/ordinaryLogins.ts';
import { openVault } from '../../src/host/backup/targets/vault/settings.ts';
import { runner } from '../../src/host/backup/testing/sampleRepository.ts';
import { ServingProgram } from '../../src/host/backup/testing/servingProgram.ts';
import { linuxPlatform } from '../../src/host/backup/worker/platform.ts';
import { tendVault } from '../../src/host/backup/worker/vaultWork.ts';
import { systemClock } from '../../src/host/ports/clock.ts';
import { FakeHost } from '../../src/host/testing/fakeHost.ts';
import { newSheetKey } from '../../src/vault/keys.ts';
import { probesFolder } from '../../src/vault/names.ts';
import { backupShell } from '../support/backupShell.ts';

describe('a vault on a machine with a real sshd', () => {
  let sshd: TestSshd;
  let user: TestUser;
  let base: string;

  beforeAll(async () => {
    user = new TestUser();
    await mkdir(join(user.home, '.ssh'), { mode: 0o700 });
    await chown(join(user.home, '.ssh'), user.uid, user.uid);
    base = await mkdtemp(join(tmpdir(), 'minime-logins-'));
    sshd = await TestSshd.start();
    await new ServingProgram().build(base, [inlineZstd]);
  });
  afterAll(async () => {
    await sshd?.stop();
    user?.remove();
    if (base !== undefined) await rm(base, { recursive: true });
  });

  /** A host whose root has these keys, and nothing of the machine that runs the test. */
  async function hostWith(...names: string[]) {
    const folder = await mkdtemp(join(base, 'host-'));
    const [own, system] = [join(folder, 'own'), join(folder, 'system')];
    for (const each of [own, system]) await mkdir(each);
    await writeFile(join(own, 'config'), 'IdentityAgent none\n');
    const keys: string[] = [];
    for (const name of names) {
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', join(own, name)]);
      keys.push((await readFile(join(own, `${name}.pub`), 'utf8')).trim());
    }
    return { folder, own, system, keys, logins: ordinaryLogins(runner, { own, system }) };
  }
  const placeAt = (server: TestSshd) => ({
    ...{ user: user.name, machine: '127.0.0.1', port: server.port, folder: '/srv/vault' },
    hostKey: server.hostKey().line.split(' ')[1] ?? '',
  });

  it('finds the one key among many that lets root in, as either account', async () => {
    const { keys, own, logins } = await hostWith(...'abcdefgh'.split(''));
    expect(await logins.tryAt(placeAt(sshd))).toEqual({ logins: [] });
    sshd.authorize('root', keys.slice(-1));
    sshd.authorize(user.name, keys.slice(0, 1));
    expect((await logins.tryAt(placeAt(sshd))).logins).toEqual([
      { user: user.name, key: join(own, 'a'), line: keys[0] },
      { user: 'root', key: join(own, 'h'), line: keys[7] },
    ]);
  });

  it('uses a key that only the configuration names', async () => {
    const [{ own, logins }, other] = [await hostWith('id_ed25519'), await hostWith('deploy')];
    await writeFile(join(own, 'config'), `Host 127.0.0.1\n  IdentityFile ${join(other.own, 'deploy')}\n`);
    sshd.authorize('root', other.keys);
    expect((await logins.tryAt(placeAt(sshd))).logins).toMatchObject([{ user: 'root', line: other.keys[0] }]);
  });

  it('takes neither a machine that is off nor another host key for a refusal', async () => {
    const { logins } = await hostWith('id_ed25519');
    const off = await TestSshd.start();
    const place = placeAt(off);
    expect((await logins.tryAt({ ...place, port: sshd.port })).untried).toContain('Host key verification');
    await off.stop();
    expect((await logins.tryAt(place)).untried).toContain('Connection refused');
  });

  it('is locked only once the login of root is deleted, is checked again, and is never the host', async () => {
    const server = await TestSshd.start({
      config: [`AuthorizedKeysFile ${user.home}/.ssh/authorized_keys_%u`],
    });
    onTestFinished(() => server.stop());
    execFileSync('ln', ['-s', 'authorized_keys', `${user.home}/.ssh/authorized_keys_${user.name}`]);
    const { folder, system, keys, logins } = await hostWith('id_ed25519');
    const fake = new FakeHost(folder);
    fake.engine = { ...fake.engine, engine: 'running', quorate: true };
    const host = { ...fake.host, clock: systemClock, logins: async () => logins };
    const typing = join(base, 'typing');
    const type = (password: string) => writeFile(typing, `#!/bin/sh\necho '${password}'\n`, { mode: 0o700 });
    await type(user.password);
    vi.stubEnv('SSH_ASKPASS', typing);
    vi.stubEnv('SSH_ASKPASS_REQUIRE', 'force');
    const program = process.argv.splice(1, 1, join(base, 'vmcl.cjs'));
    onTestFinished(() => {
      vi.unstubAllEnvs();
      process.argv.splice(1, 1, ...program);
    });
    const sheet = { sheetKey: newSheetKey() };
    const address = `ssh://${user.name}@127.0.0.1:${server.port}${user.home}/vault#${placeAt(server).hostKey}`;
    const add = (more = '') => backupShell(host, `vault add far ${address}${more}`, sheet);

    const own = join(system, 'ssh_host_ed25519_key.pub');
    await copyFile(join(server.folder, 'host_ed25519.pub'), own);
    expect((await add(' --yes')).text).toMatch(/cannot be on a host.* is the host n1/);
    await rm(own);

    const file = join(user.home, '.ssh/authorized_keys');
    const restricted = await readFile(file, 'utf8');
    await writeFile(file, `${restricted}${keys[0]}\n`);
    const { text } = await add();
    expect(text).toMatch(/is not locked.*root on n1 can log in to 127.0.0.1 as/);
    expect(text).toContain(`delete the line with "${keys[0]}"`);

    // The admin has no other login there now.
    await writeFile(file, restricted);
    await type('wrong');
    expect(await add(' --yes')).toMatchObject({
      code: 0,
      text: expect.stringMatching(/is locked\.\nRoot on n1 has tried .* and was refused/),
      said: expect.stringContaining('stay as they are'),
    });

    // A connection over SSH does not come back by itself.
    const { signal } = new AbortController();
    let back: Promise<void> | undefined;
    const onWait = (): void => void (back ??= server.start());
    const patient = waitingForStores(linuxPlatform(host, runner), { signal, isWanted: () => true, onWait });
    const { store } = await openVault(patient, 'far');
    server.breakConnections();
    await server.stopListening();
    const listed: string[] = [];
    for await (const { key } of store.list(probesFolder)) listed.push(key);
    expect([back !== undefined, listed.length > 0]).toEqual([true, true]);

    const work = { name: 'far', renew: [], checks: true, probes: true };
    const tend = () => tendVault(linuxPlatform(host, runner), work, new AbortController().signal);
    expect(await tend()).toEqual({ problems: [] });
    await writeFile(join(user.home, '.ssh/authorized_keys_root'), `${keys[0]}\n`);
    expect((await tend()).problems).toEqual([expect.stringMatching(/not locked.* as root /)]);
    expect((await backupShell(host, 'vault check far')).text).toMatch(/error: It is not locked.* as root /);
  }, 120_000);
});
