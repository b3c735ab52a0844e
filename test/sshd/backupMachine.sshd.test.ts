import { chown, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Prompts } from '../../electron/console/prompts/prompts.ts';
import { memorySecrets } from '../../electron/console/secrets/memorySecrets.ts';
import { createSshLinks, type SshLinks } from '../../electron/console/sessions/sshLink.ts';
import { TestSshd } from '../../electron/console/ssh/testing/sshd.ts';
import { TestHome, TestUser } from '../../electron/console/ssh/testing/users.ts';
import { inlineZstd } from '../../scripts/build/hostProgram.ts';
import { formatMachinePlace, type MachinePlace } from '../../src/contract/backups/machinePlace.ts';
import { addMachine, removeMachine } from '../../src/host/backup/targets/remote/machines.ts';
import { reachOverSsh } from '../../src/host/backup/targets/remote/reachOverSsh.ts';
import { publicKeysOf } from '../../src/host/backup/targets/remote/sshKey.ts';
import { signingKeys } from '../../src/host/backup/targets/repository/key.ts';
import { runner, SampleRepository } from '../../src/host/backup/testing/sampleRepository.ts';
import { ServingProgram } from '../../src/host/backup/testing/servingProgram.ts';
import { FakeHost } from '../../src/host/testing/fakeHost.ts';
import { leaveMachine, prepareMachine } from '../../src/provision/prepareMachine.ts';

describe('a machine that keeps backups, and a real sshd', () => {
  let sshd: TestSshd;
  let user: TestUser;
  let home: TestHome;
  let base: string;
  let program: Buffer;
  let links: SshLinks;
  /** A host of the cluster. */
  let fake: FakeHost;
  const asked: string[] = [];

  beforeAll(async () => {
    sshd = await TestSshd.start({ config: ['AuthorizedKeysFile .ssh/authorized_keys'] });
    user = new TestUser();
    home = new TestHome();
    base = await mkdtemp(join(tmpdir(), 'minime-machine-'));
    await new ServingProgram().build(base, [inlineZstd]);
    program = await readFile(join(base, 'vmcl.cjs'));
    fake = new FakeHost(base);
    fake.config = undefined;
    const ask = async (question: { kind: string; purpose?: string }) => {
      asked.push(question.purpose ?? question.kind);
      return question.kind === 'host-key'
        ? { kind: 'host-key', accept: true }
        : { kind: 'secret', answers: [user.password], remember: false };
    };
    links = createSshLinks({
      prompts: { ask } as unknown as Prompts,
      secretStorage: memorySecrets(),
      logger: pino({ level: 'silent' }),
      environmentOf: () => ({
        ...{ home: home.path, localUser: 'nobody', agent: null, systemFolder: '/nonexistent' },
      }),
    });
  });
  afterAll(async () => {
    await sshd?.stop();
    user?.remove();
    home?.remove();
    if (base !== undefined) await rm(base, { recursive: true });
  });

  /** Prepares a folder as the console does. Resolves with what the hosts receive. */
  async function prepare(
    folder: string,
    { server = sshd, isEarlier = false } = {},
  ): Promise<{ place: MachinePlace; publicKey: string }> {
    const address = { address: '127.0.0.1', port: server.port, user: user.name };
    return await links.visit(address, async ({ remote, hostKey, user: account, hostname, port }) => {
      const place = { user: account, machine: hostname, port, folder, hostKey: hostKey.toString('base64') };
      const { publicKey, otherKeys } = publicKeysOf((await signingKeys(fake.host))[0], place);
      await prepareMachine(remote, { folder, publicKey, otherKeys: isEarlier ? [] : otherKeys, program });
      return { place, publicKey };
    });
  }

  it('is used by the hosts with a key of their own, until that key is revoked', async () => {
    user.write('.bashrc', 'echo "Welcome to the NAS"\n');
    const mine = 'ssh-ed25519 AAAAmine anna@desk';
    await mkdir(join(user.home, '.ssh'), { mode: 0o700 });
    await chown(join(user.home, '.ssh'), user.uid, user.uid);
    user.write('.ssh/authorized_keys', mine);
    const folder = join(user.home, 'my backups');
    const { place, publicKey } = await prepare(folder);
    // No root access is needed there.
    expect(asked).toEqual(['host-key', 'password']);

    const repository = await reachOverSsh(fake.host)(place);
    const site = await SampleRepository.create(join(base, 'other'), async () => repository);
    site.disk.write(0, Buffer.alloc(100_000, 'x'));
    const point = await site.backUp();
    expect((await site.readBack(point)).equals(site.disk.content)).toBe(true);
    expect(await readFile(join(folder, 'README.txt'), 'utf8')).toContain('qemu-img');

    const keys = (): Promise<string> => readFile(join(user.home, '.ssh/authorized_keys'), 'utf8');
    await prepare(folder);
    expect((await keys()).trim().split('\n')).toHaveLength(3);
    const address = { address: '127.0.0.1', port: sshd.port, user: user.name };
    // One key is enough to revoke both.
    await links.visit(address, ({ remote }) => leaveMachine(remote, { publicKey }));
    expect(await keys()).toBe(`${mine}\n`);
    await expect(reachOverSsh(fake.host)(place)).rejects.toMatchObject({ kind: 'auth-failed' });
  });

  it('is set up from a host too, by an admin who types the password there', async () => {
    user.write('.bashrc', 'echo "Welcome to the NAS"\n');
    // Stands for the admin: without a terminal, ssh asks this program.
    const typing = join(base, 'typing');
    await writeFile(typing, `#!/bin/sh\necho '${user.password}'\n`, { mode: 0o700 });
    vi.stubEnv('SSH_ASKPASS', typing);
    vi.stubEnv('SSH_ASKPASS_REQUIRE', 'force');
    onTestFinished(() => void vi.unstubAllEnvs());
    const { place: console_ } = await prepare(join(user.home, 'first'));
    const place = { ...console_, folder: join(user.home, 'from a host') };
    const deps = { host: fake.host, runner };
    expect(await addMachine(deps, place, program)).toBe(formatMachinePlace(place));
    expect((await (await reachOverSsh(fake.host)(place)).room()).free).toBeGreaterThan(0);
    await removeMachine(deps, place);
    await expect(reachOverSsh(fake.host)(place)).rejects.toMatchObject({ kind: 'auth-failed' });
    await writeFile(typing, '#!/bin/sh\necho wrong\n');
    await expect(addMachine(deps, place, program)).rejects.toMatchObject({ kind: 'auth-failed' });
  });

  it('stays in use if an earlier release has given it only the Ed25519 key', async () => {
    const { place } = await prepare(join(user.home, 'earlier'), { isEarlier: true });
    expect((await (await reachOverSsh(fake.host)(place)).room()).free).toBeGreaterThan(0);
  });

  it('may refuse Ed25519, as in FIPS mode', async () => {
    const server = await TestSshd.start({
      hostKeyTypes: ['ecdsa'],
      config: ['AuthorizedKeysFile .ssh/authorized_keys', 'PubkeyAcceptedAlgorithms -*ed25519*'],
    });
    onTestFinished(() => server.stop());
    const folder = join(user.home, 'fips');
    const { place } = await prepare(folder, { server, isEarlier: true });
    await expect(reachOverSsh(fake.host)(place)).rejects.toMatchObject({ kind: 'auth-failed' });
    await prepare(folder, { server });
    expect((await (await reachOverSsh(fake.host)(place)).room()).free).toBeGreaterThan(0);
  });

  it('is not trusted if its host key has changed', async () => {
    const { place } = await prepare(join(user.home, 'backup'));
    const other = await TestSshd.start({ config: ['AuthorizedKeysFile .ssh/authorized_keys'] });
    try {
      await expect(reachOverSsh(fake.host)({ ...place, port: other.port })).rejects.toMatchObject({
        kind: 'host-key-changed',
      });
    } finally {
      await other.stop();
    }
  });

  it('reports why a folder cannot be a repository', async () => {
    await expect(prepare('/root/backup')).rejects.toMatchObject({
      info: { host: '127.0.0.1', cause: expect.stringContaining('does not let') as string },
    });
    user.write('thesis.odt', '');
    await expect(prepare(user.home)).rejects.toMatchObject({
      info: { cause: expect.stringContaining('holds something else') as string },
    });
  });
});
