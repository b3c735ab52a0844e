import { mkdtemp, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ChildRunner } from '../../runner/childRunner.ts';
import { layersAbove } from './layersAbove.ts';

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime layers-'));
});
afterEach(() => rm(folder, { recursive: true }));

/** Writes the start of an image like `qemu-img create -f qcow2 -b BACKING` does. `written`: seconds. */
async function image(name: string, written: number, backing = ''): Promise<string> {
  const bytes = Buffer.alloc(65_536);
  bytes.write('QFI\xfb', 'latin1');
  bytes.writeUInt32BE(3, 4);
  bytes.writeBigUInt64BE(BigInt(backing === '' ? 0 : 616), 8);
  bytes.writeUInt32BE(Buffer.byteLength(backing), 16);
  bytes.write(backing, 616);
  const path = join(folder, name);
  await writeFile(path, bytes);
  await utimes(path, written, written);
  return path;
}

const above = async (disk: string): Promise<string[]> => {
  const xml = `<domain type='kvm'><uuid>aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa</uuid><name>web</name><memory>1</memory>
    <os><type arch='x86_64' machine='q35'>hvm</type></os><devices>
    <disk type='file' device='disk'><source file='${disk}'/><target dev='vda'/></disk></devices></domain>`;
  return (await layersAbove(new ChildRunner(), { xml, tpm: [] })).map((layer) => layer.above);
};

it('finds the layer that a snapshot has created on top of a disk', async () => {
  const disk = await image('web.qcow2', 100);
  const snapshot = await image('web.backup 1', 200, disk);
  await image('db.qcow2', 200);
  await image('db.snap', 200, join(folder, 'db.qcow2'));
  expect(await above(disk)).toEqual([snapshot]);
  expect(await above(snapshot)).toEqual([]);
  const relative = await image('web.second', 300, 'web.backup 1');
  expect(await above(snapshot)).toEqual([relative]);
});

it('ignores layers that were merged back, and disks that do not exist', async () => {
  const disk = await image('web.qcow2', 300);
  await image('web.merged', 200, disk);
  expect(await above(disk)).toEqual([]);
  expect(await above(join(folder, 'gone.qcow2'))).toEqual([]);
});

it('finds it among files with any name and content', async () => {
  const disk = await image('web.qcow2', 100);
  await image('a <==\nb', 200);
  await writeFile(join(folder, 'c.raw'), '\n==> x <==\n'.repeat(1000));
  const snapshots = [await image('Größe "1"\n', 200, disk), await image('z', 200, disk)];
  expect((await above(disk)).sort()).toEqual(snapshots.sort());
});

it('lets no name hide the file that is read after it', async () => {
  const disk = await image('web.qcow2', 100);
  const layers: string[] = [];
  // The file system chooses the order, so there are many of both kinds.
  for (let index = 0; index < 20; index++) {
    await writeFile(join(folder, `${index} <==\n${'x'.repeat(50)}`), '\n==> x <==\n'.repeat(1000));
    layers.push(await image(`${index}.snapshot`, 200, disk));
  }
  expect((await above(disk)).sort()).toEqual(layers.sort());
});
