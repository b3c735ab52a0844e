import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import pino from 'pino';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { createSafeStorage } from '../../test/electron-double/main-process/safeStorage.ts';
import { lockFolder } from '../console/files/folderLock.ts';
import { memorySecrets } from '../console/secrets/memorySecrets.ts';
import type { SecretStorage } from '../console/secrets/secretStorage.ts';
import { openSecrets, type SecretsOptions } from './secretStorage.ts';

const noKey = '';
let folder: string;
const file = () => join(folder, 'electron/secrets.json');
const stored = () => readFile(file(), 'utf8');
const open = (key = 'key', different: Partial<SecretsOptions> = {}) =>
  openSecrets({
    encryption: createSafeStorage(() => key),
    openKeyring: () => Promise.resolve(null),
    dataFolder: folder,
    platform: 'linux',
    logger: pino({ level: 'silent' }),
    ...different,
  });
const encrypting = (encryptStringAsync: () => Promise<Buffer>) => ({
  encryption: { ...createSafeStorage(() => 'key'), encryptStringAsync },
});
function withKeyring(different: Partial<SecretStorage> = {}) {
  const keyring: SecretStorage = { ...memorySecrets(), kind: 'system-keyring', ...different };
  return { openKeyring: () => Promise.resolve(keyring) };
}
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-secrets-'));
  await mkdir(dirname(file()));
});
afterEach(() => rm(folder, { recursive: true }));

test.each([
  ['linux', 'v10', 'memory'],
  ['linux', 'v99', 'memory'],
  ['linux', 'v11', 'system-keyring'],
  ['linux', 'v12', 'system-keyring'],
  ['darwin', 'v10', 'system-keyring'],
  ['win32', 'v10', 'system-keyring'],
] as const)('on %s, ciphertexts with %s lead to %s', async (platform, prefix, kind) => {
  const sample = encrypting(() => Promise.resolve(Buffer.from(`${prefix}data`)));
  expect((await open('key', { ...sample, platform })).kind).toBe(kind);
});

test('a keyring that refuses or never answers does not hold up the start', async () => {
  const refusing = encrypting(() => Promise.reject(new Error('denied')));
  expect((await open('key', { ...refusing, platform: 'darwin' })).kind).toBe('memory');
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const silent = encrypting(() => new Promise(() => void vi.runAllTimersAsync()));
  expect((await open('key', silent)).kind).toBe('memory');
});

test('the next run finds a secret again, and the file does not hold it in clear text', async () => {
  await (await open()).set('host-1', 'hunter2');
  expect(await stored()).not.toContain('hunter2');
  expect(await stored()).not.toContain(Buffer.from('hunter2').toString('base64'));
  expect((await stat(file())).mode & 0o777).toBe(0o600);
  expect(await (await open()).get('host-1')).toBe('hunter2');
});

test('a secret is still found if it cannot be saved again under a new key', async () => {
  await (await open(noKey, { platform: 'darwin' })).set('host-1', 'hunter2');
  const secrets = await open('key', { platform: 'darwin' });
  // Nothing can be written in a folder that is a file.
  await rm(folder, { recursive: true });
  await writeFile(folder, '');
  expect(await secrets.get('host-1')).toBe('hunter2');
});

test('a deleted secret is gone', async () => {
  const secrets = await open();
  await secrets.set('host-1', 'hunter2');
  await secrets.delete('host-1');
  expect(await secrets.get('host-1')).toBeNull();
  expect(await stored()).not.toContain('host-1');
});

test('a secret encrypted by another keyring counts as missing', async () => {
  await (await open()).set('host-1', 'hunter2');
  expect(await (await open('other')).get('host-1')).toBeNull();
});

test('a damaged file is set aside', async () => {
  await writeFile(file(), '{"format":1,"secrets":{"host-1":7}}');
  const secrets = await open();
  expect(await secrets.get('host-1')).toBeNull();
  await secrets.set('host-2', 'x');
  expect(JSON.parse(await stored())).toMatchObject({ format: 1 });
});

describe('a secret under the fallback key', () => {
  const encrypt = async (key: string, text: string) =>
    (await createSafeStorage(() => key).encryptStringAsync(text)).toString('base64');
  let exposed: string;
  beforeEach(async () => {
    exposed = await encrypt(noKey, 'grüezi');
    const secrets = { old: exposed, safe: await encrypt('key', 'hunter2'), cut: exposed.slice(0, 8) };
    await writeFile(file(), JSON.stringify({ format: 1, secrets }));
  });

  test('still opens without a keyring, with a warning, and no other joins it', async () => {
    const before = await stored();
    const secrets = await open(noKey);
    expect(secrets).toMatchObject({ kind: 'memory', notices: [{ id: 'secrets-exposed' }] });
    await secrets.set('new', 'x');
    expect([await secrets.get('old'), await secrets.get('new')]).toEqual(['grüezi', 'x']);
    expect(await stored()).toBe(before);
  });

  test.each(['set', 'delete'] as const)('is removed by %s, and the others stay', async (method) => {
    const secrets = await open(noKey);
    await secrets[method]('old', 'changed');
    expect(await secrets.get('old')).toBe(method === 'set' ? 'changed' : null);
    expect(await stored()).not.toContain(exposed);
    expect(await (await open()).get('safe')).toBe('hunter2');
  });

  test.each([
    ['safeStorage', 'key'],
    ['the keyring itself', noKey],
  ])('is moved to %s, and the admin is told once', async (_, key) => {
    const keyring = withKeyring();
    expect((await open(key, keyring)).notices).toMatchObject([{ id: 'secrets-moved' }]);
    expect(await stored()).not.toContain(exposed);
    const next = await open('key', keyring);
    expect(next.notices).toBeUndefined();
    expect(await next.get('old')).toBe('grüezi');
    await next.delete('old');
    expect(await next.get('old')).toBeNull();
  });

  test('stays while another console has the data folder, and moves afterwards', async () => {
    const before = await stored();
    const keyring = withKeyring();
    const other = await lockFolder(folder);
    const secrets = await open(noKey, keyring);
    await other.release();
    expect(secrets.notices).toMatchObject([{ id: 'secrets-exposed' }]);
    expect(await secrets.get('old')).toBe('grüezi');
    expect(await stored()).toBe(before);

    expect((await open(noKey, keyring)).notices).toMatchObject([{ id: 'secrets-moved' }]);
    const core = await lockFolder(folder);
    await core.release();
    expect(core.holder).toBeNull();
  });

  test('is not deleted by a second console, whose copy of the file may be old', async () => {
    const before = await stored();
    const other = await lockFolder(folder);
    const secrets = await open(noKey);
    await other.release();
    await secrets.delete('old');
    expect(await secrets.get('old')).toBeNull();
    expect(await stored()).toBe(before);
  });

  test('stays if the keyring has another, which stays too', async () => {
    const options = withKeyring();
    const keyring = await options.openKeyring();
    await keyring.set('old', 'other');
    const secrets = await open(noKey, options);
    expect(secrets.notices).toMatchObject([{ id: 'secrets-exposed' }]);
    expect([await secrets.get('old'), await keyring.get('old')]).toEqual(['grüezi', 'other']);
  });

  test('stays if the keyring does not take it', async () => {
    const secrets = await open(noKey, withKeyring({ set: () => Promise.reject(new Error('locked')) }));
    expect(secrets.notices).toMatchObject([{ id: 'secrets-exposed' }]);
    expect(await secrets.get('old')).toBe('grüezi');
    expect(await stored()).toContain(exposed);
  });
});
