import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { readSignatures, signaturesCommand } from '../../../../src/provision/blockDevices.ts';
import { timeReadsCommand } from '../../../../src/provision/directIo.ts';
import { MiB } from '../../../../src/util/units.ts';
import { applyStep } from '../execute/applyStep.ts';
import { quorumDiskContent } from '../plan/quorumDisks.ts';
import { poisonPillContent } from '../plan/sbd/poisonPill.ts';
import { wipePoisonPills } from '../removal/wipe.ts';
import { localHost } from '../testing/localHost.ts';
import { specOf } from '../testing/specs.ts';
import { hashOfStart } from './diskContent.ts';
import { probeOf } from './probe.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-disk-content-'));
afterAll(() => rmSync(folder, { recursive: true }));

const header = readFileSync(join(import.meta.dirname, '../testing/fixtures/poison-pill.bin'));
const wanted = { clusterId: 'c1', nodeName: 'n1' };
const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8' }).trim();

function disk(start: Buffer[], { size = 4 * MiB, sector = 512, within = folder } = {}) {
  const file = join(mkdtempSync(join(within, 'disk-')), 'image');
  writeFileSync(file, Buffer.concat([...start, Buffer.alloc(size)], size));
  const device = run('losetup', '--find', '--show', `--sector-size=${sector}`, file);
  onTestFinished(() => void run('losetup', '--detach', device));
  return { file, device };
}

/** A poison-pill disk on a file system that has shut down, so that every read fails. */
function failingDisk(): string {
  const { device: storage } = disk([], { size: 16 * MiB });
  const within = join(folder, 'storage');
  mkdirSync(within, { recursive: true });
  run('mkfs.ext4', '-q', storage);
  run('mount', storage, within);
  onTestFinished(() => void run('umount', '--lazy', within));
  const { device } = disk([header], { within });
  run('xfs_io', '-x', '-c', 'shutdown', within);
  spawnSync('blockdev', ['--flushbufs', device]);
  return device;
}

/** Resolves with the titles of the findings. */
async function wipe(device: string, nodeNames: string[]): Promise<string[]> {
  const leader = { name: 'n1', hostId: 'n1', remote: localHost('n1') };
  const spec = specOf(2);
  if (spec.fencing.method === 'sbd-disk') spec.fencing.devices = [device];
  const titles: string[] = [];
  const note = ({ title }: { title: string }) => void titles.push(title);
  for (const step of wipePoisonPills(leader, spec, nodeNames, note))
    await applyStep(step, new AbortController().signal, () => undefined, note);
  return titles;
}

describe.each(['perl', 'python3'])('on a host without %s', (missing) => {
  const probe = probeOf(localHost('n1', [missing]));

  it.each([512, 4096])('a disk with sectors of %i bytes is read past the cache', async (sector) => {
    const { file, device } = disk([], { sector });
    // The kernel keeps the cache of a device only while it is open.
    const holder = run('losetup', '--find', '--show', device);
    onTestFinished(() => void run('losetup', '--detach', holder));
    expect(await poisonPillContent(probe, device)).toEqual({ kind: 'empty' });
    const before = await hashOfStart(probe, device, MiB);
    expect(await hashOfStart(probeOf(localHost('n2')), device, MiB)).toBe(before);
    writeFileSync(file, header, { flag: 'r+' });
    expect(await poisonPillContent(probe, device)).toMatchObject({ header: { slots: ['n1', 'n2'] } });
    expect(await hashOfStart(probe, device, MiB)).not.toBe(before);
    expect(await probe.output(...timeReadsCommand(device, 1))).toMatch(/^[1-9]\d*\n$/);
  });

  it('a failed read is an error', async () => {
    const device = failingDisk();
    const failure = { info: { kind: 'storage', cause: 'Input/output error' } };
    await expect(poisonPillContent(probe, device)).rejects.toMatchObject(failure);
    await expect(hashOfStart(probe, device, MiB)).rejects.toMatchObject(failure);
    expect((await probe.exec(...timeReadsCommand(device, 1))).code).not.toBe(0);
  });

  it('a short read is an error', async () => {
    await expect(poisonPillContent(probe, disk([], { size: 8192 }).device)).rejects.toMatchObject({
      info: { cause: 'Only 8192 of 262144 bytes could be read' },
    });
  });
});

it.each([[['perl', 'python3']], [['blkid']]])('no disk is empty on a host without %j', async (missing) => {
  await expect(poisonPillContent(probeOf(localHost('n1', missing)), disk([]).device)).rejects.toMatchObject({
    info: { cause: expect.stringContaining(missing[0] ?? '') },
  });
});

it('lists a disk as empty only if it was read and has no signature', async () => {
  const probe = probeOf(localHost('n1'));
  const [ext4, both] = [disk([]).device, disk([]).device];
  for (const device of [ext4, both]) run('mkfs.ext4', '-q', device);
  // The magic number of BFS, in the sector that ext4 leaves alone.
  writeFileSync(both, Buffer.from('cefaad1b', 'hex'), { flag: 'r+' });
  const failing = failingDisk();
  const devices = [disk([]).device, failing, ext4, both, disk([header]).device];
  const found = readSignatures(await probe.output(...signaturesCommand(devices)));
  expect(devices.map((device) => found.get(device)?.type)).toEqual([
    undefined,
    'unreadable',
    'ext4',
    'several contradictory signatures',
    'sbd',
  ]);
  await expect(quorumDiskContent(probe, failing, wanted)).rejects.toThrow('cannot be read on n1');
});

it('removal erases only its own poison-pill disk, and reports one that it cannot read', async () => {
  const { file, device } = disk([header]);
  expect(await wipe(device, ['n1'])).toEqual([]);
  expect(readFileSync(file).includes(header)).toBe(true);
  expect(await wipe(device, ['n1', 'n2'])).toEqual([]);
  expect(readFileSync(file).equals(Buffer.alloc(4 * MiB))).toBe(true);
  expect(await wipe(failingDisk(), ['n1', 'n2'])).toEqual([expect.stringContaining('was not erased')]);
});
