import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import { libvirtPaths } from '../../adapters/linux/libvirt/paths.ts';
import type { VmDisk } from '../../ports/hypervisor.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { plainSpec } from '../../testing/fakeHypervisor.ts';
import { type ForVms } from '../images/images.ts';
import { NbdClient } from '../images/nbd/client.ts';
import type { Source } from '../targets/repository/images/readChecked.ts';
import { signingKeys } from '../targets/repository/key.ts';
import { placeOfPoint } from '../targets/repository/points/points.ts';
import { filesOfVm } from '../targets/repository/points/siteFiles.ts';
import { deletePoint, prune } from '../targets/repository/prune.ts';
import { restoreAsNew, restoreDisks } from '../testing/restores.ts';
import { images, mib, runner, SampleRepository, signal, uuid } from '../testing/sampleRepository.ts';
import { listenForVms } from '../testing/servingSocket.ts';
import type { Platform } from '../worker/platform.ts';
import { finishRestore } from './kvm/finishRestore.ts';
import { linuxForVms } from './kvm/linuxForVms.ts';
import { recreateObjects } from './kvm/recreate.ts';
import { missingAtStart } from './kvm/refusal.ts';
import { planReplacement } from './kvm/replace.ts';
import type { RestoreOptions } from './kvm/restorePlan.ts';
import { imageBelow } from './kvm/served/imageBelow.ts';

const keepNothing = { last: 0, days: 0, weeks: 0, months: 0, years: 0 };
const tpm = [{ path: 'tpm2/tpm2-00.permall', bytes: Buffer.from('secrets') }];
const options: RestoreOptions = { format: 'raw', onProgress: () => undefined };
const xml = (vda: string): string =>
  `<domain><name>web</name><uuid>${uuid}</uuid><devices><disk type="file" device="disk"><driver name="qemu" type="qcow2"/>` +
  `<target dev="vda"/><source file="${vda}"/></disk></devices></domain>`;

describe('a restore', () => {
  let folder: string;
  let disks: string;
  let site: SampleRepository;
  let source: Source;
  let fake: FakeHost;
  let platform: Platform;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-restore-'));
    disks = join(folder, 'disks');
    await mkdir(join(folder, 'repository'));
    await mkdir(disks);
    site = await SampleRepository.create(join(folder, 'repository'));
    fake = new FakeHost(folder);
    fake.config = undefined;
    site.keys = await signingKeys(fake.host);
    site.content = { xml: xml('/old/web.qcow2'), nvram: Buffer.from('variables'), tpm };
    site.disk.write(0, randomBytes(mib));
    const point = await site.backUp();
    source = { images, points: [point], point, signal };
    platform = { host: fake.host, images, source: undefined as never, boots: undefined as never };
    const stop = await listenForVms(platform);
    return async () => {
      await stop();
      await rm(folder, { recursive: true });
    };
  });

  const mustHold = async (name: string): Promise<void> =>
    expect((await readFile(join(disks, name))).equals(site.disk.content)).toBe(true);
  const defined = (id = uuid): string => fake.vms.get(id)?.content.xml ?? '';
  const vmWithDisk = (): void => {
    fake.define(uuid, 'web', xml(join(disks, 'web-vda.raw')));
    const vm = fake.vms.get(uuid);
    const disk: VmDisk = {
      target: 'vda',
      device: 'disk',
      optional: false,
      source: { kind: 'file', path: join(disks, 'web-vda.raw') },
    };
    if (vm !== undefined) Object.assign(vm, { state: 'shut-off', spec: { ...vm.spec, disks: [disk] } });
  };

  it('puts disks into a folder, and overwrites nothing', async () => {
    await restoreDisks(source, disks, options);
    await mustHold('web-vda.raw');
    await expect(restoreDisks(source, disks, options)).rejects.toThrow('already');
    await expect(restoreDisks(source, disks, { ...options, disks: ['vdb'] })).rejects.toThrow(
      'has no disk vdb',
    );
    expect(await readdir(disks)).toEqual(['web-vda.raw']);
  });

  const withRecord = async (forVms: ForVms): Promise<Source> => {
    const objects = [{ kind: 'network', name: 'recorded', xml: '<network><name>recorded</name></network>' }];
    site.moreFiles = [
      { path: 'libvirt.json', bytes: Buffer.from(JSON.stringify(objects)) },
      { path: 'site.json', bytes: Buffer.from('{}') },
    ];
    return { ...source, images: { ...images, forVms }, point: await site.backUp() };
  };

  it('names what the VM will miss at its start, unless the restore brings it', async () => {
    const domain = xml('/to/be/made').replace(
      '</devices>',
      `<interface type='direct'><source dev='lost0'/></interface>
      <interface type='network'><source network='recorded'/></interface>
      <interface type='network'><source network='unrecorded'/></interface>
      <filesystem><source dir='/lost/share'/></filesystem></devices>`,
    );
    expect(await missingAtStart(await withRecord(linuxForVms(runner)), domain, ['/to/be/made'])).toEqual(
      ['/lost/share', 'the network card lost0', 'the active network unrecorded'].map(
        (what) => `The VM can start only once this host has ${what}.`,
      ),
    );
  });

  it('is not stopped by a network or pool that does not answer, unless it is to be created', async () => {
    const from = await withRecord(
      linuxForVms(
        Object.assign(Object.create(runner) as typeof runner, {
          run: () => Promise.reject(new Error('timed out')),
        }),
      ),
    );
    expect((await recreateObjects(from, { preview: false })).notes).toEqual([
      expect.stringContaining('network recorded'),
    ]);
    await expect(recreateObjects(from, { preview: false, recreate: 'proposed' })).rejects.toThrow(
      'timed out',
    );
  });

  it('reads the VM although the record of the site is damaged', async () => {
    const { point } = await withRecord(linuxForVms(runner));
    await rm(join(site.folder, uuid, point.manifest.name, 'site.json'));
    expect((await filesOfVm(point)).map(({ path }) => path)).toContain('domain.xml');
  });

  it('writes nothing where there is too little room', async () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=512k', 'tmpfs', disks]);
    try {
      await expect(restoreDisks(source, disks, options)).rejects.toThrow('the restored disks need');
      expect(await readdir(disks)).toEqual([]);
    } finally {
      execFileSync('umount', [disks]);
    }
  });

  it('copies nothing if this host has no free devices for the VM', async () => {
    const refused = new Error('no free GPU');
    fake.host.hypervisor.checkDevices = () => Promise.reject(refused);
    const onProgress = () => expect.unreachable();
    const { carryOut } = await planReplacement(fake.host, source, disks, { ...options, onProgress });
    await expect(carryOut()).rejects.toBe(refused);
    expect(await readdir(disks)).toEqual([]);
  });

  it('keeps a file that another process has created meanwhile, and reports it', async () => {
    const path = join(disks, 'web-vda.raw');
    const onProgress = () => writeFileSync(path, 'theirs');
    await expect(restoreDisks(source, disks, { ...options, onProgress })).rejects.toThrow('already');
    expect(await readFile(path, 'utf8')).toBe('theirs');
    expect(await readdir(disks)).toEqual(['web-vda.raw']);
  });

  it('gives way to a later restore to the same files, and removes what an interrupted one left', async () => {
    await writeFile(join(disks, '.web-vda.raw.0badcafe.partial'), 'left');
    const onProgress = () => {
      for (const name of readdirSync(disks)) rmSync(join(disks, name));
    };
    await expect(restoreDisks(source, disks, { ...options, onProgress })).rejects.toThrow('has begun');
    expect(await readdir(disks)).toEqual([]);
    await writeFile(join(disks, '.web-vda.raw.0badcafe.partial'), 'left');
    await restoreDisks(source, disks, options);
    expect(await readdir(disks)).toEqual(['web-vda.raw']);
  });

  it('names a folder that does not exist, or is not a folder', async () => {
    const file = join(disks, 'file');
    await writeFile(file, '');
    await expect(restoreDisks(source, file, options)).rejects.toThrow('is not a folder');
    await expect(restoreDisks(source, join(disks, 'none'), options)).rejects.toThrow('There is no folder');
  });

  it('creates disks for VMware too', async () => {
    await restoreDisks(source, disks, { ...options, format: 'vmdk' });
    const raw = join(disks, 'web.raw');
    await runner.must(['qemu-img', 'convert', '-f', 'vmdk', '-O', 'raw', join(disks, 'web-vda.vmdk'), raw]);
    expect((await readFile(raw)).equals(site.disk.content)).toBe(true);
  });

  it('creates a new VM with its own identity', async () => {
    const { vm } = await restoreAsNew(fake.host, source, { into: disks, name: 'copy' }, options);
    await mustHold('copy-vda.raw');
    expect(vm?.uuid).not.toBe(uuid);
    expect(defined(vm?.uuid)).toContain(`<name>copy</name><uuid>${vm?.uuid}</uuid>`);
    expect(defined(vm?.uuid)).toContain(`file="${disks}/copy-vda.raw"`);
    expect(fake.vms.get(vm?.uuid ?? '')?.content.tpm).toEqual(tpm);
  });

  it('does not overwrite the UEFI variables of another VM, which once had the name of the new one', async () => {
    const nvram = join(folder, libvirtPaths.nvram);
    await mkdir(nvram, { recursive: true });
    await writeFile(join(nvram, 'copy_VARS.fd'), 'theirs');
    const at = (path: string): string => (path.startsWith(libvirtPaths.nvram) ? nvram : path);
    site.content.xml = site.content.xml.replace(
      '<devices>',
      '<os><nvram>/old/web_VARS.fd</nvram></os><devices>',
    );
    const point = await site.backUp();
    const { good: points } = await site.points();
    const from = { ...source, point, points, images: { ...images, at } };
    const { vm } = await restoreAsNew(fake.host, from, { into: disks, name: 'copy' }, options);
    expect(defined(vm.uuid)).toContain(`<nvram>${libvirtPaths.nvram}/copy_VARS-2.fd</nvram>`);
  });

  it('starts a VM directly from its restore point, which stays until the disks are copied', async () => {
    const atOnce = { ...options, format: 'qcow2', instant: true } as const;
    const { vm } = await restoreAsNew(fake.host, source, { into: disks, name: 'quick' }, atOnce);
    const xml = defined(vm.uuid);
    expect(xml).toContain(`protocol="nbd" name="${source.point.folder}/vda.`);
    expect(xml).not.toContain(`file="${site.folder}`);
    const quick = fake.vms.get(vm.uuid);
    if (quick !== undefined) quick.spec = parseDomain(xml);
    await site.backUp('all', { full: true });
    const prunePoints = async () => await prune(await site.points(), { ...keepNothing, last: 1 }, 0);
    expect(await prunePoints()).toEqual([]);
    await expect(
      deletePoint(site.place.repository, { good: [], bad: [] }, placeOfPoint(source.point)),
    ).rejects.toThrow('quick still reads from it');

    // Someone replaces the image of the point, and the VM has read it.
    const [image = ''] = await readdir(source.point.folder).then((all) =>
      all.filter((name) => /^vda\.(raw|q)/.test(name)),
    );
    await writeFile(join(source.point.folder, image), 'something else');
    const finish = () =>
      finishRestore(
        platform,
        { repository: site.folder, vm: vm.uuid },
        { signal, onProgress: () => undefined },
      );
    fake.pull = () => Promise.reject(new Error('the repository does not answer'));
    await expect(finish()).rejects.toThrow('does not answer');
    expect(await prunePoints()).toEqual([]);
    fake.pull = () => Promise.resolve();
    // It was rolled back to the same point meanwhile.
    expect((await finish()).problems).toHaveLength(1);
    expect(await prunePoints()).toEqual([]);
    fake.pull = async () => void Object.assign(fake.vms.get(vm.uuid) ?? {}, { spec: plainSpec });
    const { problems } = await finish();
    expect(problems).toHaveLength(1);
    expect(fake.vms.get(vm.uuid)?.spec.damage).toBe(problems[0]);
    expect(await prunePoints()).toHaveLength(1);
  });

  it('rolls a VM back, and leaves its present disk unchanged', async () => {
    await writeFile(join(disks, 'web-vda.raw'), 'now');
    vmWithDisk();
    const { result, carryOut } = await planReplacement(fake.host, source, undefined, options);
    expect(result.replaced).toEqual([join(disks, 'web-vda.raw')]);
    expect(await readdir(disks)).toEqual(['web-vda.raw']);
    await carryOut();
    await mustHold('web-vda-2.raw');
    expect(await readFile(join(disks, 'web-vda.raw'), 'utf8')).toBe('now');
    expect(defined()).toContain(`file="${disks}/web-vda-2.raw"`);
    expect(fake.vms.get(uuid)?.content.nvram?.toString()).toBe('variables');
  });

  it('rolls back single disks, and keeps what has changed in the VM meanwhile', async () => {
    vmWithDisk();
    const moved = xml('/old').replace('</devices>', '<disk><source file="/new/data.raw"/></disk></devices>');
    const onProgress = (): void =>
      void Object.assign(fake.vms.get(uuid) ?? {}, { content: { xml: moved, tpm } });
    const only = { ...options, disks: ['vda'], onProgress };
    await (await planReplacement(fake.host, source, undefined, only)).carryOut();
    expect(defined()).toContain(`file="${disks}/web-vda.raw"`);
    expect(defined()).toContain('file="/new/data.raw"');
    expect(fake.vms.get(uuid)?.content.tpm).toEqual(tpm);
  });

  it('brings back a VM that was deleted', async () => {
    await expect(planReplacement(fake.host, source, undefined, options)).rejects.toThrow('has to be named');
    await (await planReplacement(fake.host, source, disks, options)).carryOut();
    expect(defined()).toContain(`file="${disks}/web-vda.raw"`);
  });

  it('rolls back a running VM, which is off only while its disks are replaced', async () => {
    vmWithDisk();
    Object.assign(fake.vms.get(uuid) ?? {}, { state: 'running' });
    const states: unknown[] = [];
    const define = fake.host.hypervisor.define.bind(fake.host.hypervisor);
    fake.host.hypervisor.define = (...given) => {
      states.push(fake.vms.get(uuid)?.state);
      return define(...given);
    };
    const replacing = { ...options, turnOff: true };
    await (await planReplacement(fake.host, source, undefined, replacing)).carryOut();
    expect([...states, fake.vms.get(uuid)?.state]).toEqual(['shut-off', 'running']);
    expect(defined()).toContain(`file="${disks}/web-vda.raw"`);
  });

  it('says that a VM is off if its roll-back fails and it does not start again', async () => {
    vmWithDisk();
    Object.assign(fake.vms.get(uuid) ?? {}, { state: 'running' });
    fake.host.hypervisor.define = () => Promise.reject(new Error('no such machine type'));
    fake.onStart = () => Promise.reject(new Error('no memory'));
    const { carryOut } = await planReplacement(fake.host, source, undefined, { ...options, turnOff: true });
    await expect(carryOut()).rejects.toMatchObject({
      info: {
        message: expect.stringContaining('It is off.'),
        cause: expect.stringMatching(/no such machine type.*no memory/),
      },
    });
  });

  it('serves a point of another cluster only as it was when an admin trusted it', async () => {
    site.keys = [randomBytes(32)];
    const point = await site.backUp('all', { full: true });
    const [disk = expect.unreachable()] = point.manifest.disks;
    const open = async (sha256: string): Promise<NbdClient> => {
      const trusted = { ...disk, hashes: { ...disk.hashes, sha256 } };
      return await NbdClient.open({
        ...(await imageBelow(fake.host, { points: [point], point }, trusted)),
        what: 'vda',
      });
    };
    const client = await open(disk.hashes.sha256);
    expect((await client.read(0, mib)).equals(site.disk.content.subarray(0, mib))).toBe(true);
    await client.close();
    await expect(open('0'.repeat(64))).rejects.toThrow('it has changed since');
  });

  it('leaves the restored disks to a VM that has them but does not start', async () => {
    vmWithDisk();
    Object.assign(fake.vms.get(uuid) ?? {}, { state: 'running' });
    fake.onStart = () => Promise.reject(new Error('no memory'));
    const replacing = { ...options, format: 'qcow2', instant: true, turnOff: true } as const;
    const { carryOut } = await planReplacement(fake.host, source, undefined, replacing);
    await expect(carryOut()).rejects.toMatchObject({ info: { cause: 'no memory' } });
    expect(defined()).toContain(`file="${disks}/web-vda.qcow2"`);
    expect(await readdir(disks)).toEqual(['web-before.vm', 'web-vda.qcow2']);
    expect((await site.place.repository.uses()).map(({ user }) => user.uuid)).toEqual([uuid]);
  });

  it('leaves the restored disks to a VM that was defined with them although libvirt reported an error', async () => {
    vmWithDisk();
    await writeFile(join(disks, 'web-vda.raw'), 'now');
    const define = fake.host.hypervisor.define.bind(fake.host.hypervisor);
    const lost = new Error('End of file while reading data');
    const restored = { ...options, format: 'qcow2', instant: true } as const;
    for (const answersAgain of [true, false]) {
      fake.host.hypervisor.define = async (id, content) => {
        await define(id, content);
        Object.assign(fake.vms.get(id) ?? {}, { spec: parseDomain(content.xml) });
        fake.reachable = answersAgain;
        throw lost;
      };
      const { result, carryOut } = await planReplacement(fake.host, source, undefined, restored);
      await expect(carryOut()).rejects.toBe(lost);
      fake.reachable = true;
      expect(await readdir(disks)).toContain(basename(result.disks[0]?.path ?? ''));
      expect((await site.place.repository.uses()).map(({ user }) => user.uuid)).toEqual([uuid]);
    }
  });

  it('starts the VM again if libvirt did not answer while it shut down', async () => {
    vmWithDisk();
    Object.assign(fake.vms.get(uuid) ?? {}, { state: 'running' });
    const { carryOut } = await planReplacement(fake.host, source, undefined, { ...options, turnOff: true });
    const shutdown = fake.host.hypervisor.shutdown.bind(fake.host.hypervisor);
    fake.host.hypervisor.shutdown = async (id) => {
      await shutdown(id);
      fake.late = 1;
    };
    await carryOut();
    expect(fake.vms.get(uuid)?.state).toBe('running');
    await mustHold('web-vda.raw');
  });

  it('replaces no disk of a running VM, here or elsewhere', async () => {
    vmWithDisk();
    Object.assign(fake.vms.get(uuid) ?? {}, { state: 'running' });
    await expect(planReplacement(fake.host, source, undefined, options)).rejects.toThrow('runs on this host');

    vmWithDisk();
    const { carryOut } = await planReplacement(fake.host, source, undefined, options);
    Object.assign(fake.vms.get(uuid) ?? {}, { state: 'running' });
    await expect(carryOut()).rejects.toThrow('runs on this host');
    expect(defined()).toContain('web-vda.raw');
    expect(await readdir(disks)).toEqual([]);
  });

  it('keeps finished disks if their definition is refused after all', async () => {
    fake.host.hypervisor.define = () =>
      Promise.reject(new MinimeError({ kind: 'invalid-input', message: 'no such model' }));
    await expect(
      restoreAsNew(fake.host, source, { into: disks, name: 'copy' }, options),
    ).rejects.toMatchObject({ info: { remedy: expect.stringContaining(join(disks, 'copy-vda')) } });
    expect(await readdir(disks)).toContain(`copy-vda.${options.format}`);
  });

  it('leaves nothing behind if it fails otherwise, or the point is damaged', async () => {
    const define = fake.host.hypervisor.define.bind(fake.host.hypervisor);
    fake.host.hypervisor.define = () => Promise.reject(new Error('no bridge'));
    await expect(restoreAsNew(fake.host, source, { into: disks, name: 'copy' }, options)).rejects.toThrow(
      'no bridge',
    );
    fake.host.hypervisor.define = define;
    await writeFile(join(source.point.folder, 'vda.hashes'), '');
    await expect(restoreAsNew(fake.host, source, { into: disks, name: 'copy' }, options)).rejects.toThrow(
      'damaged',
    );
    expect(await readdir(disks)).toEqual([]);
  });
});
