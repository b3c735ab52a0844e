import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmod, mkdtemp, open, readdir, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../src/contract/errors.ts';
import { restoreFiles } from '../../src/host/backup/restore/diskFiles.ts';
import { findSource } from '../../src/host/backup/targets/findPoints.ts';
import { signingKeys } from '../../src/host/backup/targets/repository/key.ts';
import {
  images,
  mib,
  runner,
  SampleRepository,
  signal,
  uuid,
} from '../../src/host/backup/testing/sampleRepository.ts';
import { linuxPlatform } from '../../src/host/backup/worker/platform.ts';
import { workers } from '../../src/host/backup/worker/work.ts';
import { systemClock } from '../../src/host/ports/clock.ts';
import { FakeHost } from '../../src/host/testing/fakeHost.ts';
import { newSheetKey } from '../../src/vault/keys.ts';
import { MockBucket, refusal } from '../../src/vault/s3/testing/mockBucket.ts';
import { backupShell } from '../support/backupShell.ts';

const dataBytes = 64 * mib;
const block = 65_536;
let base, mock, fake, host, site, point, into;
const vmcl = (words: string, input?: object) => backupShell(host, words, input);
const restore = (more = '--format raw', from = 'vault://far') =>
  vmcl(`restore web -r ${from} --into ${into} ${more}`);
const qemuImg = (...words: string[]) => execFileSync('qemu-img', words, { encoding: 'utf8' });

async function contentOf(format = 'raw'): Promise<Buffer> {
  const [image, raw] = [join(into, `web-vda.${format}`), join(base, 'converted')];
  if (format === 'raw') return await readFile(image);
  qemuImg('check', '-q', '-f', format, image);
  qemuImg('convert', '-f', format, '-O', 'raw', image, raw);
  return await readFile(raw);
}

/** The store is away once it has given so much, until `before` is reset. */
function goAwayAfter(bytes: number): void {
  let given = 0;
  mock.options.before = ({ kind, headers }) => {
    const [, first = 0, last = 0] = /(\d+)-(\d+)/.exec(headers.range ?? '') ?? [];
    if (kind === 'get') given += Number(last) - Number(first);
    return given > bytes && Number(last) - Number(first) > block ? refusal(503, 'SlowDown') : undefined;
  };
}

async function interrupted(format: string): Promise<string> {
  goAwayAfter(0.7 * dataBytes);
  const { code, text } = await restore(`--format ${format}`);
  const [left] = await readdir(into);
  expect({ code, left }).toEqual({ code: -1, left: expect.stringMatching(/^\.web-vda.*\.partial$/) });
  expect(text).toContain(`stays in ${join(into, left)}. Restore to the same place again`);
  mock.options.before = undefined;
  mock.resetCounts();
  return join(into, left);
}

async function overwrite(path: string, at: number, bytes = randomBytes(16)): Promise<void> {
  const file = await open(path, 'r+');
  await file.write(bytes, 0, bytes.length, at);
  await file.close();
}

beforeAll(async () => {
  // Each command listens for the signals that end it.
  process.setMaxListeners(100);
  base = await mkdtemp(join(tmpdir(), 'minime-from-vault-'));
  mock = await MockBucket.start();
  fake = new FakeHost(base);
  fake.engine = { ...fake.engine, engine: 'running', quorate: true };
  // Minutes of patience pass in a second or two.
  const quickly = (ms, signal) => systemClock.sleep(ms > 120_000 ? ms : Math.min(ms, 250), signal);
  host = { ...fake.host, clock: { now: Date.now, elapsed: () => systemClock.elapsed(), sleep: quickly } };
  site = await SampleRepository.create(join(base, 'backups'));
  site.keys = await signingKeys(host);
  site.disk.grow(dataBytes + 8 * mib + 4096 - site.disk.content.length);
  site.disk.write(0, randomBytes(dataBytes));
  site.at = Date.now() - 3_601_000;
  point = await site.backUp();
  const { accessKey, secretKey } = mock.bucket;
  const added = await vmcl(`vault add far ${mock.bucket.address} --yes`, {
    accessKey,
    secretKey,
    sheetKey: newSheetKey(),
  });
  assert.match(added.text, /Saved/);
  assert.equal((await vmcl(`copy -r ${site.folder} --to vault://far`)).code, 0);
}, 120_000);
afterAll(async () => {
  mock?.close();
  await rm(base, { recursive: true });
});
beforeEach(async () => {
  into = await mkdtemp(join(base, 'into-'));
  mock.options.before = undefined;
  mock.resetCounts();
  return () => rm(into, { recursive: true });
});

describe('a restore from a vault', { timeout: 90_000 }, () => {
  it.each(['raw', 'qcow2', 'vmdk'])('continues in its unfinished %s image, and mends it', async (format) => {
    const partial = await interrupted(format);
    // Wrong data, and data where the disk has zeros.
    execFileSync('qemu-io', [
      '-f',
      format,
      '-c',
      'write 100 50',
      '-c',
      `write ${dataBytes + mib} 512`,
      partial,
    ]);
    const { code, text } = await restore(`--format ${format}`);
    expect({ code, text }).toEqual({ code: 0, text: expect.stringContaining('It continues from') });
    expect(mock.counts.get.bytes).toBeLessThan(0.75 * dataBytes);
    expect((await contentOf(format)).equals(site.disk.content)).toBe(true);
    expect(await readdir(into)).toEqual([`web-vda.${format}`]);
  });

  it('does not fetch a finished disk again, also if it is encrypted', async () => {
    const at = { folder: 'vault://far', vm: uuid, point: point.manifest.name };
    const source = { ...(await findSource(linuxPlatform(host, runner), at)), signal };
    const [disk] = point.manifest.disks;
    const files = [
      { disk, path: join(into, 'secret.qcow2'), format: 'qcow2', secret: btoa('passphrase') },
      { disk, path: join(into, 'web-vda.raw'), format: 'raw' },
    ];
    const failure = new MinimeError({ kind: 'storage', message: 'A later step has failed.' });
    await expect(
      restoreFiles(
        source,
        files,
        () => undefined,
        () => Promise.reject(failure),
      ),
    ).rejects.toBeDefined();
    mock.resetCounts();
    await restoreFiles(source, files, () => undefined);
    expect(mock.counts.get.bytes).toBeLessThan(mib);
    expect(qemuImg('info', files[0].path)).toContain('encrypted: yes');
    const image = await images.open(files[0], 'r');
    const start = await image.read(0, mib);
    await image.close();
    expect(start.equals(site.disk.content.subarray(0, mib))).toBe(true);
    expect((await contentOf()).equals(site.disk.content)).toBe(true);
  });

  it('counts the room that its unfinished image has already', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${dataBytes + 4 * mib}`, 'tmpfs', into]);
    try {
      await interrupted('raw');
      expect((await restore()).code).toBe(0);
    } finally {
      execFileSync('umount', [into]);
    }
  });

  it('does not build on an image that names another file, or that others could open', async () => {
    const [planted, size] = [join(into, '.web-vda.qcow2.0123abcd.partial'), `${site.disk.content.length}`];
    qemuImg('create', '-q', '-f', 'qcow2', '-u', '-b', join(base, 'other'), '-F', 'raw', planted, size);
    await chmod(planted, 0o600);
    expect((await restore('--format qcow2')).code).toBe(0);
    expect(qemuImg('info', join(into, 'web-vda.qcow2'))).not.toContain('backing');
    await writeFile(join(into, '.web-vda.raw.0123abcd.partial'), site.disk.content, { mode: 0o644 });
    expect((await restore()).code).toBe(0);
    expect((await stat(join(into, 'web-vda.raw'))).mode & 0o777).toBe(0o600);
    expect(await readdir(into)).toHaveLength(2);
  });

  it('names the unfinished images of others, and removes those that were forgotten', async () => {
    const [young, old] = ['.db-vda.raw.0123abcd.partial', '.mail-vda.raw.0123abcd.partial'];
    for (const name of [young, old]) await writeFile(join(into, name), 'data', { mode: 0o600 });
    await utimes(join(into, old), 0, 0);
    const { text } = await restore();
    expect([text.includes(young), text.includes(old)]).toEqual([true, true]);
    expect(await readdir(into)).toEqual([young, 'web-vda.raw']);
  });

  const asTask = (onWait: () => void, stop = signal) =>
    workers(linuxPlatform(host, runner)).restore(
      {
        folder: 'vault://far',
        vm: uuid,
        point: point.manifest.name,
        to: { kind: 'images', folder: into, format: 'raw' },
      },
      {
        signal: stop,
        onProgress: ({ waitsFor }) => waitsFor?.includes('Waiting for the vault far') && onWait(),
      },
    );

  it('waits as a task until the store is back, and downloads nothing twice', async () => {
    goAwayAfter(dataBytes / 2);
    let back;
    await asTask(() => (back ??= sleep(3000).then(() => (mock.options.before = undefined))));
    expect(back).toBeDefined();
    expect(mock.counts.get.bytes).toBeLessThan(1.1 * dataBytes);
    expect((await contentOf()).equals(site.disk.content)).toBe(true);
  });

  it('can be cancelled while it waits, and keeps what it has', async () => {
    goAwayAfter(0.7 * dataBytes);
    const stop = new AbortController();
    await expect(asTask(() => stop.abort(), stop.signal)).rejects.toMatchObject({
      info: { kind: 'cancelled', remedy: expect.stringContaining('.partial') },
    });
  });

  it('says beforehand what it downloads, as a verification does', async () => {
    expect((await restore()).said).toMatch(/^This downloads up to 64(\.\d)? MiB/);
    for (const more of ['', ' web', ` web --point ${point.manifest.name}`])
      expect((await vmcl(`verify -r vault://far${more}`)).said).toMatch(
        /^This downloads about 64(\.\d)? MiB/,
      );
    expect((await vmcl(`verify -r ${site.folder}`)).said).toBe('');
  });
});

describe('a restore past damage', { timeout: 90_000 }, () => {
  /** Resolves with the gaps, once it has checked that they are zeros, and that all the rest is right. */
  async function salvaged(from: string) {
    expect((await restore('--format raw', from)).text).toContain('--past-damage');
    const { code, text } = await restore('--format raw --past-damage --json', from);
    expect({ code, text }).toMatchObject({ code: 6 });
    const [gaps] = JSON.parse(text).gaps;
    const expected = Buffer.from(site.disk.content);
    for (const { start, end } of gaps.ranges) expected.fill(0, start, end);
    expect((await contentOf()).equals(expected)).toBe(true);
    return gaps;
  }
  const fileOf = (kind: 'image' | 'hashes') => join(point.folder, point.manifest.disks[0][kind].file);
  const undamaged = async (path: string, work: () => Promise<void>) => {
    const before = await readFile(path);
    try {
      await work();
    } finally {
      await writeFile(path, before);
    }
  };

  it('ends as usual if nothing is damaged', async () => {
    const { code, text } = await restore('--format raw --past-damage --json', site.folder);
    expect([code, JSON.parse(text).gaps]).toEqual([0, undefined]);
  });

  it('names exactly the damaged blocks of a repository', () =>
    undamaged(fileOf('image'), async () => {
      for (const at of [10 * mib, 40 * mib]) await overwrite(fileOf('image'), at + 5);
      expect(await salvaged(site.folder)).toMatchObject({ bytes: 2 * block, count: 2, isUnchecked: false });
      expect((await restore('--format qcow2 --past-damage', site.folder)).text).toMatch(
        /vda lacks 128 KiB in 2 ranges, which are zeros now: the bytes \d+ to \d+, /,
      );
    }));

  it('gives the disk unchecked if its list of hashes is damaged, and says so', () =>
    undamaged(fileOf('hashes'), async () => {
      await overwrite(fileOf('hashes'), 64, Buffer.alloc(64));
      expect(await salvaged(site.folder)).toMatchObject({ bytes: 0, isUnchecked: true });
    }));

  it('leaves out only a little of a vault with a changed bit', async () => {
    const [largest] = [...mock.objects.from()].sort((one, other) => other.bytes - one.bytes);
    const flip = () => (largest.content[largest.bytes >> 1] ^= 1);
    flip();
    const { bytes } = await salvaged('vault://far').finally(flip);
    expect(bytes).toBeGreaterThan(0);
    expect(bytes).toBeLessThan(dataBytes / 4);
  });

  it('replaces no disks of a VM', async () => {
    fake.define(uuid, 'web');
    const { code, text } = await vmcl(`restore web -r ${site.folder} --replace --yes --past-damage`);
    expect({ code, text }).toEqual({
      code: -1,
      text: expect.stringContaining('cannot replace the disks of web'),
    });
  });
});
