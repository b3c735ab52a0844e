import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { MinimeError } from '../../../src/contract/errors.ts';
import { esxiKeysFile } from '../../../src/contract/vmware/vmwareAddress.ts';
import type { EsxiHost } from '../../../test/lab/esxi/host.ts';
import { EsxiSite } from '../../../test/lab/esxi/site.ts';
import { memorySecrets } from '../secrets/memorySecrets.ts';
import type { HostSession } from '../sessions/hostSession.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { secretName } from '../ssh/auth/secrets.ts';
import { HostConnection } from '../ssh/hostConnection.ts';
import { CLUSTER, hostView } from '../testing/clusterViews.ts';
import { acceptKey, secret, TestCore } from '../testing/testCore.ts';
import { createVmwareCalls } from './vmwareCalls.ts';

let site: EsxiSite;
let esxi: EsxiHost;

beforeAll(async () => {
  site = await EsxiSite.start();
  esxi = site.host('e1');
});
afterAll(() => site.stop());

const address = () => ({ address: esxi.address, port: esxi.sshPort, user: 'root' });

function environment() {
  const home = mkdtempSync(join(tmpdir(), 'minime-esxi-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  return { home, localUser: 'nobody', agent: null, systemFolder: '/nonexistent' };
}

async function startCore() {
  const [sshEnvironment, secretStorage] = [environment(), memorySecrets()];
  const core = await TestCore.start({
    dataFolder: join(sshEnvironment.home, 'data'),
    secretStorage,
    sshEnvironment,
  });
  onTestFinished(() => core.stop());
  core.answers['host-key'] = [acceptKey];
  return {
    core,
    secretStorage,
    stored: () => readFileSync(join(sshEnvironment.home, 'data/hosts.json'), 'utf8'),
  };
}

test('an ESXi host is recognised and remembered until it is dismissed, and its password is kept nowhere', async () => {
  const { core, secretStorage, stored } = await startCore();
  core.answers.password = [secret('wrong'), secret(esxi.password, true)];
  const { hostId } = await core.call('hosts.add', address());
  await core.until(
    () => core.events.some(({ name }) => name === 'vmware.found'),
    () => core.log,
  );
  expect(await core.call('snapshot', {})).toMatchObject({
    hosts: [],
    foundEsxi: [
      { id: hostId, name: 'e1', address: esxi.address, sshPort: esxi.sshPort, hostKey: esxi.hostKey },
    ],
  });
  expect(await secretStorage.get(secretName.password('root', esxi.address, esxi.sshPort))).toBeNull();
  expect(await core.everythingOutside()).not.toContain(`"${esxi.password}"`);
  expect(stored()).toContain(hostId);
  await core.call('vmware.dismiss', { foundId: hostId });
  await expect.poll(stored).not.toContain(hostId);
  expect((await core.call('snapshot', {})).foundEsxi).toEqual([]);
  expect(esxi.refused()).toEqual([]);
});

test('refused passwords end the login before they lock the account', async () => {
  const { core } = await startCore();
  core.answers.password = ['one', 'two', 'three', 'four'].map((text) => secret(text));
  const { hostId } = await core.call('hosts.add', address());
  expect((await core.reached(hostId, 'failed')).connection.error?.kind).toBe('auth-failed');
  expect(core.answers.password).toHaveLength(1);
  core.answers.password = [secret(esxi.password)];
  await core.call('hosts.connect', { hostId });
  await core.until(
    () => core.events.some(({ name }) => name === 'vmware.found'),
    () => core.log,
  );
});

const line = 'ecdsa-sha2-nistp256 AAAAE2VjZHNh+/= minime-c1-key';
const ofAdmin = "ssh-rsa AAAAB3 anna's $(laptop) \\n";
const keys = (): string => readFileSync(esxi.file(esxiKeysFile), 'utf8');

/** Adds the host to a cluster whose keeper answers with `setUp`. */
async function adder() {
  const remote = new HostConnection(address(), {
    ...{ secretStore: memorySecrets(), logger: pino({ level: 'silent' }), environment: environment() },
    prompter: {
      hostKey: async () => ({ kind: 'host-key', accept: true }),
      secret: async () => ({ kind: 'secret', answers: [esxi.password], remember: false }),
    },
  });
  onTestFinished(() => remote.disconnect());
  await remote.connect();
  const place = { name: 'e1', address: '192.0.2.7', sshPort: 22 };
  const view = { ...place, id: 'f', hostKey: esxi.hostKey, fingerprint: '' };
  const found = {
    get: () => ({ view, session: { remote: () => remote } as unknown as HostSession }),
    dismiss() {},
    findWorkstation: () => Promise.reject(new Error('not for ESXi')),
  };
  const add = async (setUp: (params: unknown) => void) => {
    const keeper = hostView('n1');
    const call = async (name: string, params: unknown) => (name === 'vmware.key' ? { line } : setUp(params));
    const session = { view: () => keeper, vmcl: () => ({ call }) };
    const sessions = { views: () => [keeper], get: () => session } as unknown as Sessions;
    const calls = createVmwareCalls({ sessions, found, editor: 'anna' });
    await calls['vmware.add']({ clusterId: CLUSTER, foundId: 'f', host: { ...place, apiPort: 443 } });
  };
  return { add, remote };
}

const refuse = (): never => {
  throw new MinimeError({ kind: 'unreachable', message: 'n1 cannot reach 192.0.2.7.' });
};

test('the key is added once, before the keeper is asked, and taken out only by the attempt that added it', async () => {
  const { add } = await adder();
  writeFileSync(esxi.file(esxiKeysFile), ofAdmin);
  await expect(add(refuse)).rejects.toThrow('n1 cannot reach');
  expect(keys()).toBe(`${ofAdmin}\n`);
  const seen: unknown[] = [];
  await add((params) => seen.push(keys(), params));
  const both = `${ofAdmin}\n${line}\n`;
  expect(seen).toMatchObject([both, { host: { address: '192.0.2.7', hostKey: esxi.hostKey }, by: 'anna' }]);
  await expect(add(refuse)).rejects.toThrow('n1 cannot reach');
  expect(keys()).toBe(both);
  expect(esxi.refused()).toEqual([]);
});

test('the admin is told if the key cannot be taken out again', async () => {
  const { add, remote } = await adder();
  writeFileSync(esxi.file(esxiKeysFile), '');
  const adding = add(() => {
    remote.disconnect();
    refuse();
  });
  await expect(adding).rejects.toMatchObject({
    info: { remedy: expect.stringContaining('ends in minime-c1-key') },
  });
});

test('if SSH is off, the admin is told how to switch it on', async () => {
  const { core } = await startCore();
  await esxi.set({ ssh: false });
  const { hostId } = await core.call('hosts.add', address());
  expect((await core.reached(hostId, 'reconnecting')).connection.error?.remedy).toContain('start TSM-SSH');
});
