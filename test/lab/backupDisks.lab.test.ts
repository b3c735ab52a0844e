import { afterAll, beforeAll, expect, test } from 'vitest';
import { type DiskKind, diskKinds, PausedVm } from './backup/pausedVm.ts';
import { sequenceTests } from './backup/sequences.ts';
import { BackupSite } from './backup/site.ts';
import { trackingTests } from './backup/tracking.ts';

const mib = 2 ** 20;
/** Its files share no blocks, so its points build on each other. */
const chained = '/srv/vms/chained';
const into = '/srv/vms/paused';

let site: BackupSite;
beforeAll(async () => {
  site = await BackupSite.open(process.env.MINIME_LAB ?? 'bdisks');
  await site.mustVmcl('init', chained, '--on-system-disk');
  await PausedVm.prepare(site);
});
afterAll(() => site?.lab.down());

const restore = (vm: string, ...options: string[]) =>
  site.vmcl('restore', vm, '-r', site.repository, ...options);
const run = (vm: string, ...options: string[]) =>
  site.vmcl('run', vm, '-r', site.repository, '--reserve', '100', ...options);
const definitionOf = (vm: string) => site.shell(`virsh dumpxml --inactive ${vm}`);
const done = (text: string) => ({ exitCode: 0, stdout: expect.stringContaining(text) as string });
/** Backs it up, and expects the point to hold what the guest sees. */
const expectTruePoint = async (vm: PausedVm) => {
  const backup = await site.backUp(vm.name);
  expect(await vm.differences(site.repository, backup.name)).toEqual([]);
  return backup;
};
const block = (device: string, target: string, more = "device='disk'") =>
  `<disk type='block' ${more}><driver name='qemu' type='raw'/><source dev='${device}'/><target dev='${target}' bus='scsi'/></disk>`;
const scsi = "<controller type='scsi' model='virtio-scsi'/>";

test('each kind of disk is backed up as the guest sees it, off and running', async () => {
  const vm = await PausedVm.define(site, 'every', Object.keys(diskKinds) as DiskKind[]);
  await expectTruePoint(vm);
  await vm.start();
  await expectTruePoint(vm);
  for (const [target, kind] of vm.kinds) if (kind !== 'readOnly') await vm.write(target, mib, 4096, 7);
  expect((await expectTruePoint(vm)).disks[0]?.read).toEqual({ what: 'changes' });
  await vm.stop();
  await expectTruePoint(vm);
  const whole = (await expectTruePoint(vm)).disks.filter(({ read }) => read.what === 'all');
  expect(whole.map(({ target }) => vm.kinds.get(target))).toEqual(['vmdk', 'nbd', 'shareable']);
  await vm.remove();
});

const readingsOf = async (vm: PausedVm) => (await expectTruePoint(vm)).disks.map(({ read }) => read.what);

test('a VM that is off is read again only where its files have changed', async () => {
  const vm = await PausedVm.define(site, 'resting', ['raw', 'overlay']);
  await site.backUp(vm.name);
  expect(await site.backUp(vm.name)).toMatchObject({ read: 0, stored: 0 });
  const base = `${vm.pathOf('vdb')}.base`;
  await site.shell(
    `set -e; touch -r ${base} /run/time; qemu-io -f raw -c 'write -P 7 5M 512' ${base}; touch -r /run/time ${base}`,
  );
  vm.sees.get('vdb')?.fill(7, 5 * mib, 5 * mib + 512);
  expect(await readingsOf(vm)).toEqual(['changes', 'all']);
  await vm.write('vda', mib, 4096, 8);
  await vm.stop();
  expect(await readingsOf(vm)).toContain('all');
  await vm.write('vdb', mib, 4096, 9);
  expect(await readingsOf(vm)).toEqual(['all', 'all']);
  await vm.remove();
});

test('a raw disk that is converted as the guide says continues its points, and tracks its changes', async () => {
  const vm = await PausedVm.define(site, 'converted', ['raw']);
  await site.backUp(vm.name);
  const [raw, qcow2] = [vm.pathOf('vda'), `${into}/converted.qcow2`];
  await site.shell(`set -e; qemu-img convert -p -f raw -O qcow2 ${raw} ${qcow2}; chmod --reference=${raw} ${qcow2}
    EDITOR="sed -i -e /driver/s/raw/qcow2/ -e s,${raw},${qcow2}," virsh edit ${vm.name}; rm ${raw}`);
  await vm.start();
  expect(await site.backUp(vm.name)).toMatchObject({ stored: 0 });
  await vm.write('vda', mib, 4096, 7);
  expect(await readingsOf(vm)).toEqual(['changes']);
  await vm.remove();
});

test('two backups at once share one limit', async () => {
  const vms = [await PausedVm.define(site, 'left', ['raw']), await PausedVm.define(site, 'right', ['raw'])];
  for (const vm of vms) await site.shell(`head -c 40M /dev/urandom >${vm.pathOf('vda')}`);
  const start = performance.now();
  await Promise.all(vms.map(({ name }) => site.backUp(name, '--limit', '10')));
  expect(performance.now() - start).toBeGreaterThan(7500);
  for (const vm of vms) await vm.remove();
});

test('what is left out is named, costs the other disks nothing, and is not given to a copy', async () => {
  const lun = site.lab.devices.quorum[site.host] ?? '';
  const cdrom = `<disk type='file' device='cdrom'><source file='${into}/seed.iso'/><target dev='sdb' bus='scsi'/></disk>`;
  const vm = await PausedVm.define(site, 'erp', ['qcow2', 'readOnly', 'raw', 'raw'], {
    devices: scsi + block(lun, 'sda', "device='lun'") + cdrom,
  });
  await site.shell(`rm ${vm.pathOf('vdc')}`);
  const { exitCode, stdout } = await run('erp', '--exclude', 'vdd');
  expect(exitCode).toBe(6);
  for (const text of [
    'vdb: read whole',
    'sda is left out, because it is a LUN',
    'sdb is left out',
    'vdc is left out',
    'vdd is left out',
  ])
    expect(stdout).toContain(text);
  expect((await restore('erp', '--replace')).stdout).toContain('sda');
  expect(await restore('erp', '--into', into, '--as', 'erp-copy', '--disk', 'vda')).toMatchObject(
    done('sda'),
  );
  const copy = await definitionOf('erp-copy');
  for (const path of [lun, vm.pathOf('vda'), vm.pathOf('vdd')]) expect(copy).not.toContain(path);
});

const rawFile = (path: string, more: string) =>
  `<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='${path}'/><target dev='vdz' bus='virtio'/>${more}</disk>`;

test('a shared disk is backed up while both VMs run, and the other disks stay incremental', async () => {
  const vm = await PausedVm.define(site, 'pair-a', ['qcow2', 'shareable']);
  const partner = await PausedVm.define(site, 'pair-b', [], {
    devices: rawFile(vm.pathOf('vdb'), '<shareable/>'),
  });
  await vm.start();
  expect((await expectTruePoint(vm)).warnings).toEqual([expect.stringContaining('If one wrote')]);
  await partner.start();
  expect((await expectTruePoint(vm)).warnings).toEqual([expect.stringContaining('vdb is shared')]);
  for (const target of ['vda', 'vdb']) await vm.write(target, mib, 4096, 7);
  expect((await expectTruePoint(vm)).disks[0]?.read).toEqual({ what: 'changes' });
  partner.sees.set('vdz', vm.sees.get('vdb') ?? Buffer.alloc(0));
  await expectTruePoint(partner);
  await vm.stop();
  await expectTruePoint(vm);
  const rollback = await restore(vm.name, '--replace', '--yes');
  expect(rollback).toMatchObject(done('vdb is not shared any more'));
  expect(rollback.stdout).toContain(vm.pathOf('vda'));
  expect(rollback.stdout).not.toContain(vm.pathOf('vdb'));
  await vm.remove();
  await partner.remove();
});

test('a shared disk that another VM has locked, and writes to, costs only itself', async () => {
  const writer = await PausedVm.define(site, 'writer', ['raw']);
  const vm = await PausedVm.define(site, 'standby', ['raw'], { devices: rawFile(writer.pathOf('vda'), '') });
  await site.shell(`head -c 64M /dev/urandom >${vm.pathOf('vda')}`);
  await writer.start();
  const slow = run(vm.name, '--limit', '6');
  await untilReading();
  await writer.write('vda', mib, 4096, 7);
  expect(await slow).toMatchObject({ ...done('vdz is left out'), exitCode: 6 });
  await vm.remove();
  await writer.remove();
});

test('a transient disk is backed up as each start finds it, and a shared folder is named', async () => {
  const base = await PausedVm.define(site, 'base', ['raw']);
  const folder = `<filesystem type='mount'><source dir='${into}'/><target dir='files'/></filesystem>`;
  const vm = await PausedVm.define(site, 'kiosk', ['qcow2'], {
    devices: rawFile(base.pathOf('vda'), '<transient/>') + folder,
  });
  vm.sees.set('vdz', base.sees.get('vda') ?? Buffer.alloc(0));
  expect((await expectTruePoint(vm)).leftOut).toMatchObject([{ target: 'filesystem0' }]);
  await vm.start();
  expect((await expectTruePoint(vm)).leftOut).toMatchObject([{ target: 'filesystem0' }]);
  expect((await expectTruePoint(vm)).disks[0]?.read).toEqual({ what: 'changes' });
  await vm.remove();
  await base.remove();
});

test('a disk that only the running VM has comes back, and one that only its definition has is named', async () => {
  const vm = await PausedVm.define(site, 'plugged', ['qcow2']);
  await vm.start();
  await vm.addDisk('raw', '--live');
  await vm.addDisk('raw', '--config');
  expect(await run('plugged')).toMatchObject(done('vdc is left out'));
  expect(await restore('plugged', '--into', into, '--as', 'plugged2')).toMatchObject({ exitCode: 0 });
  const copy = await definitionOf('plugged2');
  expect(copy).toContain('plugged2-vdb.qcow2');
  expect(copy).not.toContain(vm.pathOf('vdc'));
  await vm.remove();
});

test.each([{ options: [] }, { options: ['--at-once'] }])(
  'encrypted disks come back encrypted, and the admin is told of the repository: $options',
  async ({ options }) => {
    const vm = await PausedVm.define(site, `payroll${options.length}`, ['luks', 'luksInQcow2']);
    expect(await run(vm.name)).toMatchObject(done('holds the data in clear'));
    expect(await restore(vm.name, '--replace', '--yes', ...options)).toMatchObject({ exitCode: 0 });
    await vm.start();
    if (options.length > 0) await site.mustVmcl('finish', vm.name, '-r', site.repository);
    for (const target of vm.sees.keys())
      expect(await site.shell(`qemu-img info -U ${into}/${vm.name}-${target}.qcow2`)).toContain(
        'encrypted: yes',
      );
    await expectTruePoint(vm);
    await vm.remove();
  },
);

test('a VM in a storage pool, or behind a link of root, is rolled back; relative paths mean what they do in a shell', async () => {
  const vm = await PausedVm.define(site, 'wiki', ['volume', 'qcow2']);
  await site.shell(`set -e; mkdir /srv/vms/linked /srv/vms/out; ln -s ${into} /mnt/images; ln -s /srv/vms/linked /mnt/backups
    virsh dumpxml wiki | sed "s|${into}/|/mnt/images/|" >/run/wiki.xml; virsh define /run/wiki.xml
    cd /mnt; b='node /srv/vms/vmcl.cjs backup'
    $b init backups --on-system-disk; $b run wiki -r backups; $b verify wiki -r ./backups/
    $b restore wiki -r backups --into ../srv/vms/out; $b restore wiki -r /mnt/backups --replace --yes`);
  await expectTruePoint(vm);
  await vm.remove();
});

const untilReading = () =>
  expect.poll(() => site.shell(`find ${site.repository} -path '*/.new-*' -name '*.hashes'`)).not.toBe('');

test('a VM that is off cannot start while its raw file is read', async () => {
  const vm = await PausedVm.define(site, 'cold1', ['raw']);
  await site.shell(`head -c 64M /dev/urandom >${vm.pathOf('vda')}`);
  const slow = run(vm.name, '--limit', '1');
  await untilReading();
  await expect(vm.start()).rejects.toThrow('lock');
  await site.mustVmcl('stop', vm.name);
  expect((await slow).stderr).toContain('no new restore point');
  await vm.start();
  await vm.remove();
});

test('a VM that is off gets no torn point of a device, however briefly that was written to', async () => {
  const device = site.lab.devices.quorum[site.host] ?? '';
  const vm = await PausedVm.define(site, 'cold2', [], { devices: scsi + block(device, 'sda') });
  await site.shell(`head -c 64M /dev/urandom >${device}`);
  const slow = run(vm.name, '--limit', '6');
  await untilReading();
  await site.shell(`dd if=/dev/urandom of=${device} bs=4K count=1 oflag=direct 2>&1`);
  expect((await slow).stderr).toContain('a disk was written to');
  expect(await run(vm.name)).toMatchObject({ exitCode: 0 });
  await vm.remove();
});

test('changes that the tracking has missed are found, stored and reported', async () => {
  const vm = await PausedVm.define(site, 'missed', ['qcow2', 'qcow2']);
  await vm.start();
  await expectTruePoint(vm);
  await vm.stop();
  const [vda, vdb] = [vm.pathOf('vda'), vm.pathOf('vdb')];
  await site.shell(`mv ${vda} ${vda}.x; mv ${vdb} ${vda}; mv ${vda}.x ${vdb}`);
  const [first = Buffer.alloc(0), second = first] = [...vm.sees.values()];
  vm.sees.set('vda', second).set('vdb', first);
  await vm.start();
  expect((await expectTruePoint(vm)).warnings).toEqual(
    ['vda', 'vdb'].map(
      (disk) => expect.stringContaining(`${disk} had changes that were not tracked`) as string,
    ),
  );
  expect((await expectTruePoint(vm)).disks.map(({ read }) => read.what)).toEqual(['changes', 'changes']);
  await vm.remove();
});

test('after backups a VM can be resized, also once it has crashed, be reverted to a snapshot, and be undefined', async () => {
  const vm = await PausedVm.define(site, 'usual', ['qcow2']);
  await vm.start();
  await expectTruePoint(vm);
  await vm.grow('vda');
  await expectTruePoint(vm);
  await vm.crash();
  await vm.start();
  await expectTruePoint(vm);
  await vm.grow('vda');
  await vm.virsh('snapshot-create-as', 'before');
  const before = vm.sees.get('vda') ?? Buffer.alloc(0);
  await vm.write('vda', 0, 4096, 5);
  await expectTruePoint(vm);
  await vm.virsh('snapshot-revert', 'before');
  vm.sees.set('vda', before);
  await expectTruePoint(vm);
  await vm.remove();
});

test('a roll-back keeps the UEFI variables that the VM had, and names its point', async () => {
  await site.lab.addVm(site.host, { name: 'uefi', nvram: true });
  const variables = '/var/lib/libvirt/qemu/nvram/uefi_VARS.fd';
  await site.shell(`virsh start uefi --paused; virsh destroy uefi`);
  const { name } = await site.backUp('uefi');
  await site.shell(`printf later | dd of=${variables} conv=notrunc 2>&1; cp ${variables} /run/later`);
  const { stdout } = await restore('uefi', '--replace', '--yes');
  expect(stdout).toContain(name);
  const [, kept = ''] = /is kept in (\S+)\.$/m.exec(stdout) ?? [];
  expect(await site.shell(`find ${kept} -type f -exec cmp -s {} /run/later ';' -print`)).not.toBe('');
});

test('a restored VM that cannot start is not reported as ready', async () => {
  const vm = await PausedVm.define(site, 'needy', ['qcow2'], {
    devices: "<interface type='bridge'><source bridge='gone0'/></interface>",
  });
  await site.backUp(vm.name);
  const { exitCode, stdout } = await restore(vm.name, '--replace', '--yes');
  expect(stdout).toMatch(/The VM cannot start:.*gone0/s);
  expect(exitCode).toBe(6);
});

test('a repository that is full, read-only, without its key or without repository.json can be listed and restored from', async () => {
  const folder = '/srv/small';
  const vm = await PausedVm.define(site, 'worst', ['qcow2']);
  await site.shell(`mkdir ${folder}; mount -t tmpfs -o size=16m tmpfs ${folder}`);
  await site.mustVmcl('init', folder);
  const { name } = await site.backUp('worst', '-r', folder);
  const troubles = [
    `cat /dev/zero >${folder}/.filler; true`,
    `rm ${folder}/.filler ${folder}/repository.json`,
    `mount -o remount,ro ${folder}`,
  ];
  for (const trouble of troubles) {
    await site.shell(trouble);
    expect(await site.mustVmcl('list', '-r', folder)).toContain(name);
    expect(await site.work({ name: 'survey', params: { folder, recent: 5 } })).toContain(name);
    expect(await vm.differences(folder, name)).toEqual([]);
  }
  const key = '/var/lib/minime/backup.key';
  await site.shell(`mv ${key} ${key}.away`);
  try {
    const copy = ['worst', '-r', folder, '--into', into, '--as', 'worst2'];
    expect((await site.vmcl('restore', ...copy)).stderr).toContain('--any-key');
    await site.mustVmcl('restore', ...copy, '--any-key');
    // As the console does it.
    await site.work({ name: 'trust', params: { folder } });
    expect(await vm.differences(folder, name)).toEqual([]);
  } finally {
    await site.shell(`mv ${key}.away ${key}`);
  }
});

trackingTests(() => site, chained);
sequenceTests(() => site, ['/srv/backup', chained]);
