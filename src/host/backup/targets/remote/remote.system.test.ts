import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmod, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { authorizedLine } from '../../../../contract/backups/authorizedLine.ts';
import type { MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { encryptionOf } from '../../../adapters/linux/machine/storageEncryption.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { copyLatest } from '../../run/copyPoint.ts';
import { restoreDisks } from '../../testing/restores.ts';
import { images, mib, runner, SampleRepository, signal, uuid } from '../../testing/sampleRepository.ts';
import { ServingProgram } from '../../testing/servingProgram.ts';
import type { Platform } from '../../worker/platform.ts';
import { openRepository } from '../openRepository.ts';
import { signingKeys } from '../repository/key.ts';
import { storedDisk } from '../repository/points/points.ts';
import { PointWriter } from '../repository/points/pointWriter.ts';
import { refusal } from './failures.ts';
import { sshKeysOf } from './sshKey.ts';
import { withBytes } from './withBytes.ts';

const place: MachinePlace = { user: 'backup', machine: 'nas', port: 22, folder: '/srv/backup' };

describe('the connection to a repository on another machine', () => {
  it('transmits bytes unchanged', () => {
    const bytes = Buffer.from([0, 255, 10, 13]);
    for (const message of [
      { jsonrpc: '2.0', id: 1, method: 'note', params: { name: 'ü', bytes } },
      { jsonrpc: '2.0', id: 1, result: { bytes: Buffer.alloc(0) } },
      { jsonrpc: '2.0', id: 1, result: null },
      { jsonrpc: '2.0', method: 'exit' },
    ])
      expect(withBytes.decode(withBytes.encode(message))).toEqual(message);
  });

  it.each([false, true])(
    'uses a key that every host derives by itself, one for each place (FIPS: %s)',
    async (isFips) => {
      const sshKeyOf = (from: Buffer, at: Parameters<typeof sshKeysOf>[1]) => sshKeysOf(from, at, isFips)[0];
      const secret = randomBytes(32);
      const key = sshKeyOf(secret, place);
      expect(key.publicKey).toMatch(isFips ? /^ecdsa-/ : /^ssh-ed25519/);
      expect(sshKeyOf(secret, { ...place, hostKey: 'AAAA' })).toEqual(key);
      expect(sshKeyOf(secret, { ...place, folder: '/srv' }).publicKey).not.toBe(key.publicKey);
      expect(sshKeyOf(randomBytes(32), place).publicKey).not.toBe(key.publicKey);
      const folder = await mkdtemp(join(tmpdir(), 'minime-ssh-key-'));
      try {
        await writeFile(join(folder, 'key'), key.privateKey);
        await chmod(join(folder, 'key'), 0o600);
        expect(
          execFileSync('ssh-keygen', ['-y', '-f', join(folder, 'key')])
            .toString()
            .trim(),
        ).toBe(key.publicKey);
      } finally {
        await rm(folder, { recursive: true });
      }
    },
  );

  it('gives access to one program and one folder', () => {
    const access = { node: '/usr/bin/node', program: '.minime/vmcl.cjs', publicKey: 'ssh-ed25519 AAAA' };
    expect(authorizedLine({ ...access, folder: '/srv/my backups' })).toBe(
      `restrict,command="/usr/bin/node .minime/vmcl.cjs backup serve '/srv/my backups'" ssh-ed25519 AAAA minime-backup`,
    );
    for (const folder of ["/srv/'$(id)'", '/srv/"', '/srv/a\nb'])
      expect(() => authorizedLine({ ...access, folder })).toThrow('cannot be used');
  });

  it.each([
    ['backup@nas: Permission denied (publickey).', 'auth-failed'],
    ['Host key verification failed.', 'host-key-changed'],
    ['sh: 1: /usr/bin/node: not found', 'not-found'],
    ['ssh: connect to host nas port 22: Connection refused', 'unreachable'],
    ['', 'unreachable'],
  ])('is closed for a reason: %s', (said, kind) => {
    expect(refusal('ssh://backup@nas/srv', said).kind).toBe(kind);
  });
});

describe('a repository on another machine', () => {
  const program = new ServingProgram();
  let base: string;
  let folder: string;
  let site: SampleRepository;
  let platform: Platform;
  beforeAll(async () => {
    base = await mkdtemp(join(tmpdir(), 'minime-remote-'));
    await program.build(base);
  });
  afterAll(async () => {
    await program.end();
    await rm(base, { recursive: true });
  });
  beforeEach(async () => {
    folder = await mkdtemp(join(base, 'test-'));
    site = await SampleRepository.create(join(folder, 'repository'), (there) => program.open(there));
    const { host } = new FakeHost(folder);
    const never = () => Promise.reject(new Error('a VM was touched'));
    const reach = (where: MachinePlace) => program.open(where.folder);
    platform = {
      host,
      images,
      reach,
      source: { vms: never, definition: never, snapshot: never },
      boots: { run: never },
    };
    site.keys = await signingKeys(host);
  });
  const placeOfSite = (): string => `ssh://backup@nas${site.folder}`;

  it('receives each changed piece once, and verifies without sending the data back', async () => {
    site.disk.write(0, randomBytes(2 * mib));
    await site.backUp();
    site.disk.write(mib, randomBytes(10));
    program.sent = 0;
    program.received = 0;
    await site.backUp('all');
    // One piece of 4 KiB, and the messages around it.
    expect(program.sent).toBeGreaterThan(4 * 1024);
    expect(program.sent).toBeLessThan(12 * 1024);
    const { good } = await site.points();
    const [point] = good;
    const [disk] = point?.manifest.disks ?? [];
    if (point === undefined || disk === undefined) throw new Error('there is no point');
    let read = 0;
    const onRead = (bytes: number): void => void (read += bytes);
    await point.repository.verify(storedDisk(good, point, disk), { signal, onRead });
    expect(read).toBe(SampleRepository.diskSize);
    expect(program.received).toBeLessThan(40 * 1024);
  });

  it('learns from that machine whether its storage is encrypted', async () => {
    const there = await encryptionOf(runner, site.folder);
    expect(await (await program.open(site.folder)).encryption?.()).toEqual(there);
  });

  it('returns what was backed up', async () => {
    site.disk.write(mib, randomBytes(mib));
    const point = await site.backUp();
    const source = { images, points: [point], point, signal };
    const options = { format: 'raw', onProgress: () => undefined } as const;
    await restoreDisks(source, folder, options);
    expect((await readFile(join(folder, 'web-vda.raw'))).equals(site.disk.content)).toBe(true);
  });

  it('accepts copies of restore points from a local repository', async () => {
    const from = await SampleRepository.create(join(folder, 'from'));
    from.keys = site.keys;
    from.disk.write(0, randomBytes(mib));
    await from.backUp();
    const options = { from: from.folder, to: placeOfSite(), limit: 0, signal, onProgress: () => undefined };
    const { point } = await copyLatest(platform, uuid, options);
    expect((await site.readBack(point)).equals(from.disk.content)).toBe(true);
  });

  it('keeps nothing of a backup whose connection is cut, and can be opened again', async () => {
    site.disk.write(0, randomBytes(mib));
    const writer = await PointWriter.begin(site.place, { full: false, signal });
    await site.fill(writer, 'all');
    const home = join(site.folder, uuid);
    expect(await readdir(home)).toHaveLength(1);
    await program.end();
    expect(await readdir(home)).toEqual([]);
    await expect(site.backUp()).rejects.toMatchObject({ kind: 'unreachable' });
    const again = await openRepository(platform, placeOfSite());
    expect(await again.vms()).toEqual([uuid]);
  });

  it('gives access to nothing else on that machine', async () => {
    const { repository } = site.place;
    const disk = {
      ...{ point: '2026-12-17T02-00-00Z', target: 'vda', size: 4096 },
      hashes: { path: `${site.folder}/${uuid}/2026-12-17T02-00-00Z/vda.hashes`, sha256: '0'.repeat(64) },
    };
    const inside = `${site.folder}/${uuid}/2026-12-17T02-00-00Z`;
    for (const path of [
      '/etc/passwd',
      `${inside}/..`,
      `${inside}/../../../x`,
      `${folder}/vmcl.cjs`,
      `${inside}/screen.png`,
    ]) {
      const image = { path, format: 'raw' } as const;
      await expect(repository.openDisk({ ...disk, image })).rejects.toMatchObject({ kind: 'not-permitted' });
    }
    const draft = await repository.begin(uuid, { last: [], longestChain: 30, signal });
    await expect(draft.add('vda.qcow2', Buffer.from('QFI'))).rejects.toMatchObject({ kind: 'not-permitted' });
    await draft.abandon();
    const at = { uuid, name: disk.point };
    await expect(repository.read(at, '../../repository.json')).rejects.toMatchObject({
      kind: 'invalid-input',
    });
    await expect(openRepository(platform, `ssh://backup@nas${folder}`)).rejects.toMatchObject({
      kind: 'not-found',
    });
  });
});
