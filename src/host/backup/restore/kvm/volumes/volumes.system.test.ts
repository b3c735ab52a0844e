import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parseDomain } from '../../../../adapters/linux/libvirt/definitions/domainXml.ts';
import { linuxVolumes } from '../../../../adapters/linux/libvirt/storage/linuxVolumes.ts';
import type { Volumes } from '../../../../ports/volumes.ts';
import { FakeHost } from '../../../../testing/fakeHost.ts';
import type { Source } from '../../../targets/repository/images/readChecked.ts';
import { signingKeys } from '../../../targets/repository/key.ts';
import { images, mib, runner, SampleRepository, signal, uuid } from '../../../testing/sampleRepository.ts';
import type { ReplacementOptions } from '../replace/replacement.ts';
import { restore } from '../restore.ts';
import { unfinishedMark } from './unfinished.ts';

const run = (...[command = '', ...args]: string[]): string => execFileSync(command, args).toString().trim();
const xmlOn = (device: string, name = 'web', id = uuid): string =>
  `<domain><name>${name}</name><uuid>${id}</uuid><devices><disk type="block" device="disk">` +
  `<driver name="qemu" type="raw" cache="none"/><source dev="${device}"/><target dev="vda"/></disk></devices></domain>`;

let folder: string;
let site: SampleRepository;
let source: Source;
let fake: FakeHost;
let volumes: Volumes;
/** The device that the VM has now. */
let present: string;
let undo: (() => unknown)[];

/** A loop device that is full of old data. */
function device(bytes = site.disk.content.length): string {
  const file = join(folder, randomBytes(4).toString('hex'));
  writeFileSync(file, Buffer.alloc(bytes, 0xee));
  const path = run('losetup', '--find', '--show', file);
  undo.push(() => run('losetup', '--detach', path));
  return path;
}

function define(xml: string, name = 'web', id = uuid): void {
  fake.define(id, name, xml);
  Object.assign(fake.vms.get(id) ?? {}, { state: 'shut-off', spec: parseDomain(xml) });
}

/** The lab has real pools. This one keeps links to loop devices in a folder, as LVM does with its volumes. */
function poolIn(pool: string): Partial<Volumes> {
  mkdirSync(pool);
  const found = { name: 'vg0', type: 'logical', free: 100 * mib, isActive: true, folder: pool };
  return {
    pools: async () => [found],
    refresh: async () => ({ ...found, volumes: inPool().map((name) => ({ name, path: join(pool, name) })) }),
    create: async (_pool, name, bytes) => symlinkSync(device(bytes), join(pool, name)),
    remove: async (_pool, name) => rmSync(join(pool, name)),
    guard: () => ({ dismiss: async () => undefined }),
  };
}
const inPool = (): string[] => readdirSync(join(folder, 'vg0'));

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'minime-volumes-'));
  undo = [];
  mkdirSync(join(folder, 'repository'));
  site = await SampleRepository.create(join(folder, 'repository'));
  fake = new FakeHost(folder);
  fake.config = undefined;
  volumes = { ...linuxVolumes(runner), ...poolIn(join(folder, 'vg0')) };
  fake.host.volumes = volumes;
  site.keys = await signingKeys(fake.host);
  present = join(folder, 'vg0/web');
  symlinkSync(device(), present);
  site.content = { xml: xmlOn(present), tpm: [] };
  define(site.content.xml);
  site.disk.write(0, randomBytes(mib / 2));
  // The rest of its block is zeros, and so are the blocks around it.
  site.disk.write(mib + 8192, randomBytes(100));
  const point = await site.backUp();
  source = { images, points: [point], point, signal };
  return async () => {
    for (const step of undo.reverse()) await step();
    rmSync(folder, { recursive: true });
  };
});

const rollBack = (options: Partial<ReplacementOptions>, from = source) =>
  restore(
    fake.host,
    from,
    { kind: 'in-place', folder: options.places && folder },
    {
      format: 'qcow2',
      onProgress: () => undefined,
      ...options,
    },
  );
const onto = (path: string) => ({ places: [{ disk: 'vda', device: path }] });
const intoPool = { places: [{ pool: 'vg0' }] };
const isUntouched = (path: string): boolean => readFileSync(path).every((byte) => byte === 0xee);
const holdsDisk = (path: string): boolean => {
  const found = readFileSync(path);
  return found.equals(Buffer.concat([site.disk.content], found.length));
};
const diskNow = () => parseDomain(fake.vms.get(uuid)?.content.xml ?? '').disks[0]?.source;

/** Makes the last block with data differ from its hash. */
function damage(): void {
  const { file, format } = source.point.manifest.disks[0]?.image ?? { file: '', format: '' };
  run('qemu-io', '-f', format, '-c', `write ${mib} 4096`, join(source.point.folder, file));
}

describe('a restore to a block device', () => {
  it.each([true, false])('leaves none of its old data (it can zero itself: %s)', async (canPunch) => {
    const claim = volumes.claim.bind(volumes);
    const punched: boolean[] = [];
    volumes.claim = async (path) => {
      const claimed = await claim(path);
      const punch = async (offset: number, length: number): Promise<boolean> => {
        punched.push(canPunch && (await claimed?.punch(offset, length)) === true);
        return punched.at(-1) === true;
      };
      return claimed && { ...claimed, punch };
    };
    const path = device(Math.ceil(site.disk.content.length / mib + 5) * mib + 512);

    const { replaced } = await rollBack(onto(path));

    expect(punched).toEqual([canPunch]);
    expect(holdsDisk(path)).toBe(true);
    expect(diskNow()).toEqual({ kind: 'block', path });
    expect(replaced).toEqual([present]);
    expect(isUntouched(present)).toBe(true);
  });

  it('says in its preview what the device holds, and writes nothing', async () => {
    const path = device(32 * mib);
    run('mkfs.ext4', '-q', '-L', 'archive', path);
    const before = readFileSync(path);
    const { notes } = await rollBack({ ...onto(path), preview: true });
    expect(notes.join()).toContain(`overwrites all of ${path} (32 MiB), which holds ext4 "archive"`);
    expect(readFileSync(path).equals(before)).toBe(true);
  });

  const uses: Record<string, (path: string) => unknown> = {
    'mounted on': (path) => {
      const at = mkdtempSync(join(folder, 'mount-'));
      run('mkfs.ext4', '-q', path);
      run('mount', '-o', 'ro', path, at);
      undo.push(() => run('umount', at));
    },
    'held by loop': (path) => {
      const above = run('losetup', '--find', '--show', path);
      undo.push(() => run('losetup', '--detach', above));
    },
    'a disk of the VM other': (path) => {
      const [link, id] = [join(folder, 'alias'), uuid.replace(/^./, 'f')];
      symlinkSync(path, link);
      define(xmlOn(link, 'other', id), 'other', id);
    },
    'storage that the VM other has data on': (path) => {
      const id = uuid.replace(/^./, 'f');
      define(xmlOn(run('losetup', '--noheadings', '--output', 'BACK-FILE', path), 'other', id), 'other', id);
    },
    'open in cat': async (path) => {
      const user = spawn('sh', ['-c', 'exec cat 3<"$0"', path]);
      user.stdin.write('ready');
      await once(user.stdout, 'data');
      undo.push(() => once(user, 'close', void user.stdin.end()));
    },
    'claimed in the kernel': async (path) => {
      const claimed = await volumes.claim(path);
      undo.push(() => claimed?.close());
    },
    'read-only': (path) => {
      run('blockdev', '--setro', path);
      undo.push(() => run('blockdev', '--setrw', path));
    },
    'marked as a part of other storage: sbd': (path) => writeFileSync(path, 'SBD_SBD_', { flag: 'r+' }),
    'the quorum disk of n2': (path) => {
      const { config } = new FakeHost(folder);
      fake.config = config && { ...config, quorumDisks: [{ home: 'n2', kind: 'device', source: path }] };
    },
  };

  it.each(Object.keys(uses))('is refused if the device is %s', async (use) => {
    const path = device(32 * mib);
    await uses[use]?.(path);
    const before = readFileSync(path);
    const options = { ...onto(path), format: 'raw' as const, onProgress: () => undefined };
    await expect(restore(fake.host, source, { kind: 'images' }, options)).rejects.toThrow(`it is ${use}`);
    expect(readFileSync(path).equals(before)).toBe(true);
  });

  it("is refused for the VM's own disk, a device that is too small, and a file", async () => {
    await expect(rollBack(onto(present))).rejects.toThrow('a disk of the VM web');
    await expect(rollBack(onto(device(mib)))).rejects.toThrow('too small');
    await expect(rollBack(onto('/dev/null'))).rejects.toThrow('no block device');
  });

  it('tells another host which of its VMs has the device, also while that is not active here', async () => {
    define(xmlOn('/dev/shared/web'));
    const vms = await fake.host.hypervisor.vms();
    expect(await volumes.usesOfShared({ path: '/dev/shared/web' }, vms)).toEqual(['a disk of the VM web']);
    expect(await volumes.usesOfShared({ path: '/dev/shared/new' }, vms)).toEqual([]);
  });

  it('is refused if another host uses the device, and names a host that cannot be asked', async () => {
    const [path, { config }] = [device(), new FakeHost(folder)];
    fake.config = config && { ...config, dispatch: { port: 22, hosts: { n1: ['a'], n2: ['b'] } } };
    const options = { ...onto(path), format: 'raw' as const, onProgress: () => undefined, preview: true };
    const preview = () => restore(fake.host, source, { kind: 'images' }, options);
    fake.host.peers.call = async () => ({ uses: ['a disk of the VM db'] }) as never;
    await expect(preview()).rejects.toThrow('a disk of the VM db on the host n2');
    fake.host.peers.call = () => Promise.reject(new Error('no route'));
    expect((await preview()).notes.join()).toContain(`n2 could not be asked whether it uses ${path}`);
  });

  it('keeps what the device holds if the restore point is damaged', async () => {
    const path = device();
    damage();
    await expect(rollBack(onto(path))).rejects.toThrow('is damaged');
    expect(isUntouched(path)).toBe(true);
    expect(diskNow()).toEqual({ kind: 'block', path: present });
  });

  it('keeps what the device holds if a VM has got it since the restore began', async () => {
    const [path, id] = [device(), uuid.replace(/^./, 'f')];
    const onProgress = (): void => define(xmlOn(path, 'other', id), 'other', id);
    await expect(rollBack({ ...onto(path), onProgress })).rejects.toThrow('a disk of the VM other');
    expect(isUntouched(path)).toBe(true);
  });

  it('says so if it is cancelled halfway, and leaves nothing that boots', async () => {
    const [path, stop] = [device(), new AbortController()];
    const onProgress: ReplacementOptions['onProgress'] = ({ share }) => void (share > 0.5 && stop.abort());
    const claim = volumes.claim.bind(volumes);
    volumes.claim = async (at) => {
      const claimed = await claim(at);
      return claimed && { ...claimed, punch: async () => false };
    };
    await expect(rollBack({ ...onto(path), onProgress }, { ...source, signal: stop.signal })).rejects.toThrow(
      `${path} is partly overwritten`,
    );
    expect(readFileSync(path).subarray(0, 512)).toEqual(Buffer.alloc(512));
    expect(diskNow()).toEqual({ kind: 'block', path: present });
  });
});

describe('a restore to a pool', () => {
  it('is the default for a VM that has its disk there', async () => {
    const { disks } = await rollBack({ disks: ['vda'] });
    const path = join(folder, 'vg0/web-vda');
    expect(disks).toEqual([{ target: 'vda', path, format: 'raw' }]);
    expect(holdsDisk(path)).toBe(true);
    expect(diskNow()).toEqual({ kind: 'block', path });
    expect(isUntouched(present)).toBe(true);
  });

  it('is named among the ways out for a VM whose device is in no pool', async () => {
    volumes.pools = async () => [];
    await expect(rollBack({})).rejects.toMatchObject({
      info: { remedy: expect.stringContaining('--pool POOL or --device vda=DEVICE') },
    });
  });

  const failures: Record<string, () => Partial<Source> | undefined> = {
    'the point is damaged': () => {
      damage();
      return undefined;
    },
    'it is cancelled': () => {
      const stop = new AbortController();
      const create = volumes.create.bind(volumes);
      volumes.create = (...given) => create(...given).then(() => stop.abort());
      return { signal: stop.signal };
    },
    'the VM cannot be defined': () => {
      fake.host.hypervisor.define = () => Promise.reject(new Error('libvirt has died'));
      return undefined;
    },
  };

  it.each(Object.keys(failures))('leaves no volume if %s', async (failure) => {
    const from = { ...source, ...failures[failure]?.() };
    const create = volumes.create.bind(volumes);
    const created: string[] = [];
    volumes.create = (pool, name, bytes) => create(pool, name, bytes).then(() => void created.push(name));
    await expect(rollBack(intoPool, from)).rejects.toThrow(/damaged|abort|died/);
    expect([created, inPool()]).toEqual([['web-vda'], ['web']]);
    expect(diskNow()).toEqual({ kind: 'block', path: present });
  });

  it('removes the volume that a power cut has left, and no other', async () => {
    for (const name of ['cut-off', 'in-progress', 'copy']) {
      await volumes.create('vg0', name, mib);
      const mark = await unfinishedMark(fake.host, join(folder, 'vg0', name === 'copy' ? 'cut-off' : name));
      writeFileSync(join(folder, 'vg0', name), mark, { flag: 'r+' });
    }
    const claimed = await volumes.claim(join(folder, 'vg0/in-progress'));
    undo.push(() => claimed?.close());
    await rollBack(intoPool);
    expect(inPool()).toEqual(['copy', 'in-progress', 'web', 'web-vda']);
  });
});
