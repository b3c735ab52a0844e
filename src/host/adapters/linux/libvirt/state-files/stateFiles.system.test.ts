import {
  lchown,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readContent, stampOf } from '../definitions/content.ts';
import { eachFile } from './heldFolder.ts';
import { nvramFiles } from './nvramFiles.ts';
import { isOnSharedStorage } from './sharedFolder.ts';
import { removeTpm, writeNvram, writeTpm } from './stateFiles.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const owner = { uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
let root = '';
/** A folder that only root may read. */
let secrets = '';
let tpm = '';

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'minime-state-files-'));
  secrets = join(root, 'secrets');
  tpm = join(root, 'swtpm');
  await mkdir(join(secrets, 'deep'), { recursive: true });
  await writeFile(join(secrets, 'key'), 'secret');
  await writeFile(join(secrets, 'deep', 'key'), 'secret');
  await mkdir(join(tpm, uuid, 'tpm2'), { recursive: true });
  await writeFile(join(tpm, uuid, 'tpm2', 'tpm2-00.permall'), 'state');
  await writeFile(join(tpm, uuid, 'tpm2', '.lock'), '');
});
afterEach(() => rm(root, { recursive: true }));

const readTpm = async (): Promise<string[]> =>
  (await readContent(uuid, '<domain/>', undefined, nvramFiles, tpm)).tpm.map(
    ({ path, bytes }) => `${path}: ${bytes.toString()}`,
  );

describe('the state of a TPM, in a folder of the user that swtpm runs as', () => {
  it('does not include what links lead to', async () => {
    const before = await stampOf(uuid, undefined, nvramFiles, tpm);
    await symlink(secrets, join(tpm, uuid, 'tpm2', 'folder'));
    await symlink(join(secrets, 'key'), join(tpm, uuid, 'tpm2', 'file'));
    expect(await readTpm()).toEqual(['tpm2/tpm2-00.permall: state']);
    expect(await stampOf(uuid, undefined, nvramFiles, tpm)).toBe(before);
  });

  it('comes from the folder that was opened, even if a link replaces it meanwhile', async () => {
    const folder = join(tpm, uuid, 'tpm2');
    await writeFile(join(folder, 'key'), 'harmless');
    await writeFile(join(folder, 'a'), '');
    const seen: string[] = [];
    await eachFile(join(tpm, uuid), async (path, file) => {
      if (path === 'tpm2/a') {
        await rename(folder, join(root, 'aside'));
        await symlink(secrets, folder);
      }
      seen.push(`${path}: ${await file.readFile('utf8')}`);
    });
    expect(seen).toEqual(['tpm2/.lock: ', 'tpm2/a: ', 'tpm2/key: harmless', 'tpm2/tpm2-00.permall: state']);
  });

  it('is read through a link in place of its folder, which only root can create', async () => {
    await rename(join(tpm, uuid), join(root, 'larger-disk'));
    await symlink(join(root, 'larger-disk'), join(tpm, uuid));
    expect(await readTpm()).toEqual(['tpm2/tpm2-00.permall: state']);
  });

  it('is refused if there is far more than swtpm writes', async () => {
    for (let count = 0; count < 100; count++) await writeFile(join(tpm, uuid, 'tpm2', `file${count}`), '');
    await expect(readTpm()).rejects.toThrow('holds more than the state of a TPM');
  });

  it('is deleted and replaced without touching what links lead to', async () => {
    await symlink(secrets, join(tpm, uuid, 'tpm2', 'folder'));
    await writeTpm(uuid, [{ path: 'tpm2/new', bytes: Buffer.from('new') }], owner, tpm);
    expect(await readTpm()).toEqual(['tpm2/new: new']);
    await symlink(secrets, join(tpm, uuid, 'tpm2', 'folder'));
    await removeTpm(uuid, tpm);
    expect(await readdir(tpm)).toEqual([]);
    expect(await readdir(join(secrets, 'deep'))).toEqual(['key']);
  });

  it('belongs to that user only once everything is written', async () => {
    const nested = { path: 'tpm2/folder/file', bytes: Buffer.from('x') };
    await writeTpm(uuid, [nested], { uid: 107, gid: 107 }, tpm);
    const owners = ['', 'tpm2', 'tpm2/folder', 'tpm2/folder/file'].map(
      async (path) => (await stat(join(tpm, uuid, path))).uid,
    );
    expect(await Promise.all(owners)).toEqual([0, 107, 107, 107]);
  });
});

describe('state files in a folder that all hosts mount', () => {
  const shared = () => Promise.resolve(true);
  const copy = Buffer.from('an old copy');

  it('are not replaced by a copy, which is older', async () => {
    await writeTpm(uuid, [{ path: 'tpm2/tpm2-00.permall', bytes: copy }], owner, tpm, shared);
    expect(await readTpm()).toEqual(['tpm2/tpm2-00.permall: state']);
    const path = join(root, 'web_VARS.fd');
    await writeFile(path, 'written by the VM');
    await writeNvram(path, copy, root, shared);
    await writeNvram(path, undefined, root, shared);
    expect(await readFile(path, 'utf8')).toBe('written by the VM');
  });

  it('are written if there are none', async () => {
    await rm(join(tpm, uuid), { recursive: true });
    await writeTpm(uuid, [{ path: 'tpm2/tpm2-00.permall', bytes: copy }], owner, tpm, shared);
    expect(await readTpm()).toEqual(['tpm2/tpm2-00.permall: an old copy']);
  });

  it('are recognised by the file system that they are on', () => {
    const mounts = [
      { folder: '/', fsType: 'ext4', source: '/dev/sda1', readOnly: false },
      { folder: '/var/lib/libvirt/swtpm', fsType: 'nfs4', source: 'nas:/tpm', readOnly: false },
    ];
    expect(isOnSharedStorage('/var/lib/libvirt/swtpm', mounts)).toBe(true);
    expect(isOnSharedStorage('/var/lib/libvirt/qemu/nvram', mounts)).toBe(false);
  });
});

describe('UEFI variables, in a folder of the user that QEMU runs as', () => {
  const vars = Buffer.from('* * * * * root id >/owned');

  it('are not written where a link of that user leads', async () => {
    const folder = join(root, 'nvram');
    await symlink(secrets, folder);
    await lchown(folder, 107, 107);
    await expect(writeNvram(join(folder, 'web_VARS.fd'), vars, folder)).rejects.toMatchObject({
      kind: 'conflict',
    });
    expect(await readdir(secrets)).toEqual(['deep', 'key']);
  });

  it('are written where a link of root leads', async () => {
    const folder = join(root, 'nvram');
    await mkdir(join(root, 'larger-disk'));
    await symlink(join(root, 'larger-disk'), folder);
    await writeNvram(join(folder, 'web_VARS.fd'), vars, folder);
    expect(await readFile(join(root, 'larger-disk', 'web_VARS.fd'))).toEqual(vars);
  });
});
