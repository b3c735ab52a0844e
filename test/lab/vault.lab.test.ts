import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { Command } from 'commander';
import pMap from 'p-map';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { addBackupCommands } from '../../src/host/api/cli/backup/commands.ts';
import { signingKeys } from '../../src/host/backup/targets/repository/key.ts';
import { allListed } from '../../src/host/backup/targets/vault/catalog/upkeep.ts';
import { destroyAll } from '../../src/host/backup/targets/vault/stores/destroyAll.ts';
import { runner, SampleRepository } from '../../src/host/backup/testing/sampleRepository.ts';
import { systemClock } from '../../src/host/ports/clock.ts';
import { FakeHost } from '../../src/host/testing/fakeHost.ts';
import { dayMs, hourMs, MiB } from '../../src/util/units.ts';
import { S3Client } from '../../src/vault/s3/s3Client.ts';
import { S3Store } from '../../src/vault/s3/s3Store.ts';
import { secondReadme } from '../../src/vault/secondReadme.ts';
import { noteProgress } from '../support/progress.ts';
import { must } from './command.ts';
import { hasMicromamba, S3Server } from './s3/server.ts';
import { dummyKeys } from './s3/starters.ts';

/** The commands of `vmcl backup` against real S3 servers. */

let server: S3Server;

async function newHost() {
  const folder = await mkdtemp(join(server.folder, 'host-'));
  const fake = new FakeHost(folder);
  fake.engine = { ...fake.engine, engine: 'running', quorate: true };
  const host = { ...fake.host, clock: systemClock };
  const vmcl = async (words: string, input = {}) => {
    noteProgress(words);
    const output = new PassThrough({ encoding: 'utf8' });
    const terminal = { input: Readable.from([JSON.stringify(input)]), output, error: new PassThrough() };
    const program = new Command().exitOverride();
    addBackupCommands(program, { host, runner, terminal, finish: (code) => output.write(`exit ${code}`) });
    await program.parseAsync(words.split(' '), { from: 'user' });
    return String(output.read());
  };
  const restored = async () => {
    await vmcl(`restore web -r vault://far --into ${folder} --format raw`);
    return await readFile(join(folder, 'web-vda.raw'));
  };
  return { folder, host, vmcl, restored, documents: fake.documents };
}

/** A host that has copied a VM twice. The second copy extends the locks of the first. */
async function filled(address: string) {
  const site = await newHost();
  const { vmcl } = site;
  const sheet = (await vmcl(`vault sheet ${address}`)).replace('exit 0', '');
  const secrets = { ...dummyKeys, sheetKey: /^AGE.*/m.exec(sheet)[0] };
  const preview = await vmcl(`vault add far ${address}`, secrets);
  expect(await vmcl('vault list')).toContain('no vault');
  const source = await SampleRepository.create(join(site.folder, 'backups'));
  source.keys = await signingKeys(site.host);
  source.disk.grow(20 * MiB);
  let copied = '';
  for (const [days, bytes] of [
    [1, 20 * MiB],
    [30, 4096],
  ]) {
    await vmcl(`vault add far ${address} --days ${days} --yes`, days === 1 ? secrets : {});
    source.disk.write(MiB, randomBytes(bytes));
    await source.backUp();
    copied = await vmcl(`copy -r ${source.folder} --to vault://far`);
  }
  expect(copied).toMatch(/Copied, [\d.]+.KiB sent.*\nexit 0/);
  expect(await vmcl('vault check far')).toMatch(/points: 2.*\nexit 0/);
  return { ...site, sheet, secrets, preview, copied, content: source.disk.content };
}

function withServer(kind) {
  beforeAll(async () => {
    server = await S3Server.start(kind);
  });
  afterAll(() => server?.stop());
}

for (const kind of ['ceph', 'minio', 'seaweedfs'])
  describe.runIf(kind === 'ceph' || hasMicromamba())(`on ${kind}`, () => {
    withServer(kind);

    test('a bare host and the sheet restore what an intruder has deleted, overwritten and hidden', async () => {
      const bucket = await server.makeBucket('locked');
      const address = `${bucket.address}/site/one`;
      const { preview, secrets, content, documents } = await filled(address);
      expect(preview).toContain('is locked.');
      expect([...documents.values()].join()).not.toContain(dummyKeys.secretKey);
      const store = new S3Store({ ...bucket, address }, systemClock);
      // The second point needs all objects of the first, except the one that tells a watcher of its needs.
      const objects = await allListed(store, 'data/');
      const ofFirst = objects.find(({ key }) => key.includes('/needs.'));
      for (const part of objects.filter((object) => object !== ofFirst))
        expect(await store.lockedUntil(part)).toBeGreaterThan(Date.now() + 29 * dayMs);
      const watch = async () => (await newHost()).vmcl(`vault watch ${address} --hours 999999`, dummyKeys);
      expect(await watch()).toMatch(/^VAULT OK.*\nexit 0/);
      await destroyAll(store);
      expect(await watch()).toMatch(/^VAULT CRITICAL - Someone has overwritten.*exit 2/s);
      const { vmcl, restored } = await newHost();
      expect(await vmcl(`vault add far ${address} --intruder none --yes`, secrets)).toContain(
        'has 2 restore points',
      );
      expect((await restored()).equals(content)).toBe(true);
      expect(await vmcl('verify -r vault://far')).toMatch(/good\n.*good\nexit 0/);
      expect(await vmcl('vault check far')).toMatch(
        /locked until.*\nerror: Objects were overwritten.*\nexit 6/,
      );
      for (const words of [
        'prune --last 1 --yes',
        'trust',
        'keep web 2026-12-17T03-00-00Z',
        'delete web 2026-12-17T03-00-00Z --yes',
      ])
        await expect(vmcl(`${words} -r vault://far`)).rejects.toThrow('not possible');
    });

    test('so do stock tools, by the README', async () => {
      const bucket = await server.makeBucket('by-hand');
      const { folder, sheet, content } = await filled(bucket.address);
      await destroyAll(new S3Store(bucket, systemClock));
      await writeFile(join(folder, 'key.txt'), sheet);
      await writeFile(join(folder, 'README-2.txt'), secondReadme);
      const script = secondReadme
        .match(/^ {4}(sed|python3) .*/gm)
        .join('\n')
        .replace('FINGERPRINT', '$(python3 restore.py key.txt VAULT | tail -1 | cut -c-24)')
        .replaceAll('VAULT', bucket.address);
      await must(['env', '-C', folder, 'sh', '-ec', script], {
        env: {
          PATH: '/usr/bin',
          HOME: folder,
          AWS_ACCESS_KEY_ID: bucket.accessKey,
          AWS_SECRET_ACCESS_KEY: bucket.secretKey,
          AWS_DEFAULT_REGION: bucket.region,
          AWS_EC2_METADATA_DISABLED: 'true',
        },
      });
      expect((await readFile(join(folder, 'NEW-FOLDER/vda.raw'))).equals(content)).toBe(true);
    });

    test('a bucket without versions works, and is labelled', async () => {
      const { preview, copied, restored, content } = await filled(
        (await server.makeBucket('plain', false)).address,
      );
      for (const said of [preview, copied]) expect(said).toContain('not locked');
      expect((await restored()).equals(content)).toBe(true);
    });

    test('a default retention changes no date', async () => {
      const bucket = await server.makeBucket('with-default');
      const rule =
        '<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>400</Days></DefaultRetention></Rule>';
      const content = [
        Buffer.from(
          `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${rule}</ObjectLockConfiguration>`,
        ),
      ];
      await new S3Client(bucket, systemClock).call({
        method: 'PUT',
        key: '',
        query: { 'object-lock': '' },
        content,
      });
      const { copied, vmcl } = await filled(bucket.address);
      expect(await vmcl('vault check far')).toContain(/locked until [\d-]+/.exec(copied)[0]);
    });

    test('an object can be deleted once its lock has ended', async () => {
      const store = new S3Store(await server.makeBucket('ending'), systemClock);
      const lockUntil = (await store.now()) + 10_000;
      const object = await store.put('a/b', [randomBytes(9)], { lockUntil });
      await expect.poll(() => store.remove(object), { interval: 500 }).toBe(true);
      expect(Date.now()).toBeGreaterThanOrEqual(lockUntil);
      await expect(store.get(object, 0, 9)).rejects.toMatchObject({ kind: 'storage' });
    });

    test('a listing of several pages, with odd names, has each version once', async () => {
      const store = new S3Store(await server.makeBucket('many'), systemClock);
      const put = async (key) => {
        noteProgress(key);
        return `${key} ${(await store.put(key, [randomBytes(1)])).version}`;
      };
      const keys = Array.from({ length: 1050 }, (_, index) => `seals/${index % 7}/a b+%41<&é${index % 350}`);
      const written = await pMap(keys, put, { concurrency: 8 });
      const listed = [];
      for await (const { key, version } of store.list('seals/')) listed.push(`${key} ${version}`);
      expect(listed.sort()).toEqual(written.sort());
    });

    test('a wrong key, bucket or clock is named', async () => {
      const bucket = await server.makeBucket('errors');
      const now = (changed, clock = systemClock) => new S3Store({ ...bucket, ...changed }, clock).now();
      await expect(now({ accessKey: 'other-key' })).rejects.toThrow('does not know the access key');
      await expect(now({ secretKey: 'other-secret' })).rejects.toThrow('does not accept the secret key');
      await expect(now({ address: `${bucket.address}-not` })).rejects.toThrow('does not exist');
      await expect(now({}, { ...systemClock, now: () => Date.now() - hourMs })).rejects.toThrow(
        'another time',
      );
    });
  });

describe.runIf(hasMicromamba())('on rclone', () => {
  withServer('rclone');

  test('the probe finds that its lock is pretended, and it works without', async () => {
    const { preview, restored, content } = await filled((await server.makeBucket('pretends')).address);
    expect(preview).toMatch(/not locked.*has no object lock/);
    expect((await restored()).equals(content)).toBe(true);
  });
});
