import { expect, test } from 'vitest';
import { Recorder } from './recorder.ts';
import type { BackupSite } from './site.ts';

const vm = 'kinds';
const folder = '/srv/vms';

const diskXml = (type: 'file' | 'block', format: string, source: string, target: string): string => `
    <disk type='${type}' device='disk'>
      <driver name='qemu' type='${format}'/>
      <source ${type === 'file' ? 'file' : 'dev'}='${source}'/>
      <target dev='${target}' bus='virtio'/>
    </disk>`;

/** Disks that cannot store a bitmap. */
export function diskKindTests(lab: () => BackupSite): void {
  test('raw and VMDK files and block devices are backed up, also of a paused VM, and may come and go', async () => {
    const site = lab();
    // As an LVM volume would be.
    const device = site.lab.devices.quorum[site.host] ?? '';
    await site.shell(`
      head -c 8M /dev/urandom >${folder}/data.raw; truncate --size=32M ${folder}/data.raw
      qemu-img convert -f raw -O vmdk ${folder}/data.raw ${folder}/data.vmdk
      dd if=${folder}/data.raw of=${device} bs=1M 2>&1`);
    const disks = [
      diskXml('file', 'raw', `${folder}/data.raw`, 'vdc'),
      diskXml('file', 'vmdk', `${folder}/data.vmdk`, 'vdd'),
      diskXml('block', 'raw', device, 'vde'),
    ];
    const guest = await Recorder.start(site.lab, site.host, vm, disks.join(''));
    const mustHoldData = async (point: string, targets: readonly string[]): Promise<void> => {
      const into = `${folder}/kinds-${point}`;
      await site.shell(`mkdir ${into}`);
      const restore = ['--point', point, '--into', into, '--format', 'raw'];
      await site.mustVmcl('restore', vm, '-r', site.repository, ...restore, '--disk', ...targets);
      // The block device is larger than the data.
      for (const target of targets)
        await site.shell(`cmp --bytes=33554432 ${folder}/data.raw ${into}/*${target}.raw`);
      await site.shell(`rm -r ${into}`);
    };

    await site.backUp(vm);
    await site.shell(`virsh suspend ${vm}`);
    const paused = await site.backUp(vm);
    await site.shell(`virsh resume ${vm}`);
    expect(paused.disks.map(({ target, read }) => `${target} ${read.what}`)).toEqual([
      ...['vda changes', 'vdb changes', 'vdc changes', 'vdd changes', 'vde changes'],
    ]);
    expect(paused.disks.slice(2).map(({ stored }) => stored)).toEqual([0, 0, 0]);
    await mustHoldData(paused.name, ['vdc', 'vdd', 'vde']);
    await guest.expectStillWriting();

    await site.lab.stopVm(site.host, vm);
    await site.shell(`
      for disk in vdc vdd; do virsh detach-disk ${vm} $disk --config; done
      virsh attach-disk ${vm} ${folder}/data.raw vdf --subdriver raw --config`);
    const off = await site.backUp(vm);
    expect(off.disks.map(({ target }) => target).sort()).toEqual(['vda', 'vdb', 'vde', 'vdf']);
    await mustHoldData(off.name, ['vdf', 'vde']);
    // What is gone is still in the earlier restore points.
    await mustHoldData(paused.name, ['vdc', 'vdd']);
    await site.shell(`virsh undefine ${vm}`);
  });
}
