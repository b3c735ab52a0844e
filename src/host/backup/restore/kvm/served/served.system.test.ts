import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, open, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { parseDomain } from '../../../../adapters/linux/libvirt/definitions/domainXml.ts';
import { FakeHost } from '../../../../testing/fakeHost.ts';
import { plainSpec } from '../../../../testing/fakeHypervisor.ts';
import { NbdClient } from '../../../images/nbd/client.ts';
import { findSource } from '../../../targets/findPoints.ts';
import type { Source } from '../../../targets/repository/images/readChecked.ts';
import { signingKeys } from '../../../targets/repository/key.ts';
import { placeOfPoint } from '../../../targets/repository/points/points.ts';
import { deletePoint } from '../../../targets/repository/prune.ts';
import { restoreAsNew } from '../../../testing/restores.ts';
import { images, mib, runner, SampleRepository, signal, uuid } from '../../../testing/sampleRepository.ts';
import { ServingProgram } from '../../../testing/servingProgram.ts';
import { listenForVms } from '../../../testing/servingSocket.ts';
import type { Platform } from '../../../worker/platform.ts';
import { finishRestore } from '../finishRestore.ts';
import type { RestoreOptions } from '../restorePlan.ts';
import { nameOfDisk, readDiskName } from './diskName.ts';

const xml = `<domain><name>web</name><uuid>${uuid}</uuid><devices><disk type="file" device="disk"><driver name="qemu" type="qcow2"/><target dev="vda"/><source file="/old/web.qcow2"/></disk></devices></domain>`;
const atOnce: RestoreOptions = { format: 'qcow2', instant: true, onProgress: () => undefined };

describe('the name with which a VM asks for a disk', () => {
  const disk = {
    folder:
      'ssh://backup@nas/srv/my backups#AAAAC3NzaC1lZDI1NTE5AAAAIE/b+AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=',
    ...{ vm: uuid, point: '2026-12-17T02-00-00Z', target: 'vda' },
  };
  const key = randomBytes(32);

  it('is accepted only as a host of the cluster made it', () => {
    const name = nameOfDisk(disk, [key]);
    expect(readDiskName(name, [randomBytes(32), key])).toEqual(disk);
    const wrong = [
      ...[name.replace('nas', 'other'), name.replace('vda', 'vdb'), name.replace(uuid, 'x'), `${name}0`],
      ...['', '/etc/shadow', name.slice(0, -33)],
    ];
    for (const each of wrong) expect(() => readDiskName(each, [key])).toThrow('gives the VM no access');
    expect(() => readDiskName(name, [randomBytes(32)])).toThrow('gives the VM no access');
  });
});

describe('a VM that runs from a restore point on another machine', () => {
  const program = new ServingProgram();
  let base: string;
  let folder: string;
  let disks: string;
  let site: SampleRepository;
  let fake: FakeHost;
  let platform: Platform;
  let source: Source;
  beforeAll(async () => {
    base = await mkdtemp(join(tmpdir(), 'minime-served-'));
    await program.build(base);
  });
  afterAll(async () => {
    await program.end();
    await rm(base, { recursive: true });
  });
  beforeEach(async () => {
    folder = await mkdtemp(join(base, 'test-'));
    disks = join(folder, 'disks');
    await mkdir(disks);
    site = await SampleRepository.create(join(folder, 'repository'), (there) => program.open(there));
    fake = new FakeHost(folder);
    const never = () => Promise.reject(new Error('a VM was touched'));
    platform = {
      ...{
        host: fake.host,
        images,
        source: { vms: never, definition: never, snapshot: never },
        boots: { run: never },
      },
      // One connection for all, as `reachOverSsh` does.
      reach: () => Promise.resolve(site.place.repository),
    };
    site.keys = await signingKeys(fake.host);
    site.content = { xml, tpm: [] };
    site.disk.write(mib, randomBytes(mib));
    const { manifest } = await site.backUp();
    const at = { folder: `ssh://backup@nas${site.folder}`, vm: uuid, point: manifest.name };
    source = { ...(await findSource(platform, at)), signal };
  });

  const listen = async (): Promise<void> => onTestFinished(await listenForVms(platform));
  const restore = async () => {
    const { vm, disks: files } = await restoreAsNew(
      fake.host,
      source,
      { into: disks, name: 'quick' },
      atOnce,
    );
    const restored = fake.vms.get(vm.uuid);
    if (restored === undefined) throw new Error('no VM was defined');
    const { xml: definition } = restored.content;
    Object.assign(restored, { name: 'quick', spec: parseDomain(definition) });
    const [, socket = ''] = /socket="([^"]+)"/.exec(definition) ?? [];
    const [, name = ''] = /name="(ssh:[^"]+)"/.exec(definition) ?? [];
    return { vm: vm.uuid, definition, path: files[0]?.path ?? '', nbd: { socket, name, what: 'the disk' } };
  };

  it('reads what was backed up, keeps the restore point until its disks are copied, and is then independent', async () => {
    await listen();
    const { vm, definition, path } = await restore();
    expect(definition).toContain('<backingStore type="network"><format type="raw"/>');
    expect(definition).toContain('error_policy="stop"');
    const copy = join(folder, 'copy.raw');
    await runner.must(['qemu-img', 'convert', '-f', 'qcow2', '-O', 'raw', path, copy]);
    expect((await readFile(copy)).subarray(0, site.disk.content.length).equals(site.disk.content)).toBe(true);

    const remove = () =>
      deletePoint(source.point.repository, { good: [], bad: [] }, placeOfPoint(source.point));
    await expect(remove()).rejects.toThrow('quick still reads from it');
    const options = { signal, onProgress: () => undefined };
    const finish = () =>
      finishRestore(platform, { repository: source.point.repository.address ?? '', vm }, options);
    fake.pull = () => Promise.reject(new Error('the copy was cut off'));
    await expect(finish()).rejects.toThrow('cut off');
    await expect(remove()).rejects.toThrow('quick still reads from it');
    fake.pull = async () => void Object.assign(fake.vms.get(vm) ?? {}, { spec: plainSpec });
    expect(await finish()).toEqual({ points: 1, problems: [] });
    await remove();
  });

  it('only waits while that machine cannot be reached', async () => {
    await listen();
    const { nbd } = await restore();
    const client = await NbdClient.open(nbd);
    const first = await client.read(mib, 4096);
    expect(first.equals(site.disk.content.subarray(mib, mib + 4096))).toBe(true);
    let refusals = 3;
    platform.reach = (where) =>
      refusals-- > 0 ? Promise.reject(new Error('no route to host')) : program.open(where.folder);
    await program.end();
    const last = await client.read(2 * mib - 4096, 4096);
    expect(last.equals(site.disk.content.subarray(2 * mib - 4096, 2 * mib))).toBe(true);
    expect(refusals).toBe(-1);
    await client.close();
  });

  it('gets an error instead of damaged data', async () => {
    await listen();
    const { nbd } = await restore();
    const [name = ''] = (await readdir(source.point.folder)).filter((each) =>
      /^vda\.(raw|qcow2)$/.test(each),
    );
    const image = await open(join(source.point.folder, name), 'r+');
    const { size } = await image.stat();
    await image.write(randomBytes(mib), 0, mib, name.endsWith('raw') ? mib : size - mib);
    await image.close();
    const client = await NbdClient.open(nbd);
    await expect(client.read(mib, mib)).rejects.toMatchObject({ kind: 'storage' });
    expect((await client.read(0, 4096)).equals(Buffer.alloc(4096))).toBe(true);
    await client.close();
  });

  it('is told why it gets no disk', async () => {
    await listen();
    const { nbd } = await restore();
    const name = nbd.name.replace('vda', 'vdb');
    await expect(NbdClient.open({ ...nbd, name })).rejects.toThrow('gives the VM no access');
    await rm(source.point.folder, { recursive: true });
    const read = await runner.run([
      'qemu-img',
      'info',
      '-f',
      'raw',
      `nbd+unix:///${encodeURIComponent(nbd.name)}?socket=${nbd.socket}`,
    ]);
    expect(read.stderr).toContain('There is no restore point');
  });

  it('is not restored on a host that serves no disks', async () => {
    await listen();
    await rm(join(fake.host.paths.run, 'restore-points.sock'));
    await expect(restore()).rejects.toMatchObject({ kind: 'unsupported' });
    expect(await readdir(disks)).toEqual([]);
  });
});
