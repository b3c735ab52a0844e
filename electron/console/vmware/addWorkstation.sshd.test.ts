import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import { workstationKeysFile } from '../../../src/contract/vmware/vmwareAddress.ts';
import { memorySecrets } from '../secrets/memorySecrets.ts';
import type { SecretStorage } from '../secrets/secretStorage.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { secretName } from '../ssh/auth/secrets.ts';
import { HostConnection } from '../ssh/hostConnection.ts';
import { TestSshd, until } from '../ssh/testing/sshd.ts';
import { TestHome, TestUser } from '../ssh/testing/users.ts';
import { CLUSTER, hostView } from '../testing/clusterViews.ts';
import { acceptKey, secret, TestCore } from '../testing/testCore.ts';
import { createVmwareCalls } from './vmwareCalls.ts';

let sshd: TestSshd;
let user: TestUser;

/** Runs in the account's home directory, as that account. */
const asUser = (script: string): void =>
  void execFileSync('sh', ['-ec', script], { cwd: user.home, uid: user.uid });

beforeAll(async () => {
  sshd = await TestSshd.start({ config: ['AuthorizedKeysFile .ssh/authorized_keys', 'StrictModes yes'] });
  user = new TestUser();
  // The account sees only these programs. The console never runs python3.
  user.write('.bashrc', 'PATH=$HOME/bin\necho Welcome\n');
});
afterAll(async () => {
  await sshd?.stop();
  user?.remove();
});
beforeEach(() => {
  asUser(`rm -rf bin .ssh .vmware vmware; mkdir bin
for tool in sh env uname timeout head cat mkdir chmod touch grep tail readlink mv; do ln -s "$(command -v $tool)" bin; done
printf '#!/bin/sh\\n[ "$*" = "-T ws list" ] && cat "$HOME/running"\\n' >bin/vmrun
: >bin/python3; chmod +x bin/vmrun bin/python3; : >running`);
});

const address = () => ({ address: '127.0.0.1', port: sshd.port, user: user.name });
const passwordName = (): string => secretName.password(user.name, '127.0.0.1', sshd.port);

function newHome() {
  const home = new TestHome();
  onTestFinished(() => home.remove());
  const environment = { home: home.path, localUser: 'nobody', agent: null, systemFolder: '/nonexistent' };
  return { home, environment };
}

async function startCore() {
  const { home, environment: sshEnvironment } = newHome();
  // With a keyring, the admin may ask for the password to be remembered.
  const secretStorage: SecretStorage = { ...memorySecrets(), kind: 'system-keyring' };
  const core = await TestCore.start({ dataFolder: join(home.path, 'data'), secretStorage, sshEnvironment });
  onTestFinished(() => core.stop());
  core.answers['host-key'] = [acceptKey];
  core.answers.password = [secret(user.password, true)];
  return { core, secretStorage };
}

test('an account without sudo is found with its folders, and neither it nor its password is kept', async () => {
  const { core, secretStorage } = await startCore();
  const { home } = user;
  asUser(`mkdir -p .vmware vmware/old 'my $(vms)' nas`);
  user.write('running', `Total running VMs: 2\n${home}/my $(vms)/a/a.vmx\n${home}/vmware/old/b/b.vmx\n`);
  const listed = ['nas', 'gone'].map((name, index) => `vmlist${index}.config = "${home}/${name}/c/c.vmx"\n`);
  user.write('.vmware/inventory.vmls', listed.join('') + 'x'.repeat(4_000_000));
  await core.call('vmware.findWorkstation', address());
  const { hosts, foundEsxi: [found] = [] } = await core.call('snapshot', {});
  expect(hosts).toEqual([]);
  expect(found).toMatchObject({
    ...{ address: '127.0.0.1', sshPort: sshd.port, hostKey: sshd.hostKey().line },
    workstation: { user: user.name, folders: [`${home}/vmware`, `${home}/my $(vms)`, `${home}/nas`] },
  });
  expect(core.events.flatMap(({ name, data }) => (name === 'prompt.opened' ? [data] : []))).toMatchObject([
    { kind: 'host-key' },
    { purpose: 'password', canRemember: true },
  ]);
  expect(await secretStorage.get(passwordName())).toBeNull();
  expect(await core.everythingOutside()).not.toContain(user.password);
  await core.call('vmware.dismiss', { foundId: found?.id ?? '' });
  await until(() => sshd.sessions().length === 0, 'the core has logged out');
});

test('a host of the inventory stays there, with its stored password', async () => {
  const { core, secretStorage } = await startCore();
  const { hostId } = await core.call('hosts.add', { ...address(), readOnly: true });
  await core.until(
    async () => (await secretStorage.get(passwordName())) !== null,
    () => core.log,
  );
  await core.call('vmware.findWorkstation', address());
  expect(await core.call('snapshot', {})).toMatchObject({
    hosts: [{ entry: { id: hostId } }],
    foundEsxi: [{ workstation: { folders: [] } }],
  });
  expect(await secretStorage.get(passwordName())).toBe(user.password);
});

test.each(['vmrun', 'python3'])('without %s, the admin is told what to install', async (tool) => {
  const { core, secretStorage } = await startCore();
  rmSync(join(user.home, 'bin', tool));
  await expect(core.call('vmware.findWorkstation', address())).rejects.toMatchObject({
    info: { message: expect.stringContaining(`finds no ${tool}`), remedy: expect.stringMatching(/^Install/) },
  });
  expect((await core.call('snapshot', {})).foundEsxi).toEqual([]);
  expect(await secretStorage.get(passwordName())).toBeNull();
  await until(() => sshd.sessions().length === 0, 'the core has logged out');
});

test('the key lets the keeper in, and is taken out only by the failed attempt that added it', async () => {
  const { home, environment } = newHome();
  const key = home.newKey('minime-c1-key');
  home.know('127.0.0.1', sshd);
  const logIn = async (answer: string, more = {}): Promise<HostConnection> => {
    const prompter = {
      hostKey: async () => ({ kind: 'cancel' as const }),
      secret: async () => ({ kind: 'secret' as const, answers: [answer], remember: false }),
    };
    const deps = { secretStore: memorySecrets(), logger: pino({ level: 'silent' }), environment, prompter };
    const remote = new HostConnection({ ...address(), ...more }, deps, { needsRoot: false });
    onTestFinished(() => remote.disconnect());
    await remote.connect();
    return remote;
  };
  const remote = await logIn(user.password);
  const place = { name: 'desk', address: '192.0.2.7', sshPort: 22 };
  const workstation = { user: user.name, folders: ['/proposed'] };
  const view = { ...place, id: 'f', hostKey: sshd.hostKey().line, fingerprint: '', workstation };
  const found = {
    get: () => ({ view, session: { remote: () => remote, disconnect() {} } }),
    ...{ dismiss() {}, findWorkstation: () => Promise.reject(new Error('found already')) },
  };
  const add = async (setUp: (params: unknown) => Promise<unknown>) => {
    const keeper = hostView('n1');
    const call = async (name: string, params: unknown) =>
      name === 'vmware.key' ? { line: key.publicKey } : await setUp(params);
    const withoutFips = { exec: async () => ({ code: 0, stdout: '0\n', stderr: '' }) };
    const ofKeeper = { view: () => keeper, vmcl: () => ({ call }), remote: () => withoutFips };
    const sessions = { views: () => [keeper], get: () => ofKeeper };
    const calls = createVmwareCalls({ sessions: sessions as unknown as Sessions, found, editor: 'anna' });
    const host = { ...place, apiPort: 443 };
    await calls['vmware.add']({ clusterId: CLUSTER, foundId: 'f', host, folders: ['/srv/vms'] });
  };
  const refuse = () =>
    Promise.reject(new MinimeError({ kind: 'unreachable', message: 'n1 cannot reach it.' }));
  const file = join(user.home, workstationKeysFile);
  const keys = (): string => readFileSync(file, 'utf8');

  await expect(add(refuse)).rejects.toThrow('n1 cannot reach it.');
  expect(keys()).toBe('');
  const ofAdmin = "ssh-rsa AAAAB3 anna's $(laptop)";
  user.write(workstationKeysFile, ofAdmin);
  asUser(`chmod 777 .ssh ${workstationKeysFile}`);
  await expect(add(refuse)).rejects.toThrow('n1 cannot reach it.');
  expect(keys()).toBe(`${ofAdmin}\n`);

  const seen: unknown[] = [];
  await add((params) => logIn('not the password', { identityFile: key.file }).then(() => seen.push(params)));
  expect(seen).toMatchObject([{ host: { workstation: { user: user.name, folders: ['/srv/vms'] } } }]);
  expect([join(file, '..'), file].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600]);
  await expect(add(refuse)).rejects.toThrow('n1 cannot reach it.');
  expect(keys()).toBe(`${ofAdmin}\n${key.publicKey}\n`);
});
