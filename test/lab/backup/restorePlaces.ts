import { expect, test } from 'vitest';
import type { BackupSite } from './site.ts';

const folder = '/srv/vms';

const domain = (name: string, devices: string, others = ''): string => `<domain type='qemu'>
  <name>${name}</name><memory unit='MiB'>64</memory><os><type arch='x86_64' machine='q35'>hvm</type></os>
  ${others}<devices>${devices}</devices></domain>`;

const define = (site: BackupSite, xml: string): Promise<string> =>
  site.lab.exec(site.host, ['sh', '-c', 'cat >/run/vm.xml; virsh define /run/vm.xml'], { stdin: xml });

/** Defines the VM `seeded`, whose cloud-init seed and Ignition config exist only once. */
export async function defineSeeded(site: BackupSite): Promise<void> {
  await site.shell(`cd ${folder}; mkdir -p seeds; truncate --size=1M seeded.raw seeds/seed.iso
    echo cidata | dd of=seeds/seed.iso conv=notrunc status=none; echo '{"ignition":{}}' >seeds/config.ign`);
  const devices = `
    <disk type='file' device='disk'><source file='${folder}/seeded.raw'/><target dev='vda' bus='virtio'/></disk>
    <disk type='file' device='cdrom'><source file='${folder}/seeds/seed.iso'/><target dev='sda' bus='sata'/></disk>`;
  const ignition = `<sysinfo type='fwcfg'><entry name='opt/com.coreos/config' file='${folder}/seeds/config.ign'/></sysinfo>`;
  await define(site, domain('seeded', devices, ignition));
}

export function restorePlaceTests(lab: () => BackupSite): void {
  test('a VM on a block device is rolled back to another device, or to a volume of a pool', async () => {
    const site = lab();
    const { poisonPill: present, withData: other } = site.lab.devices;
    await site.shell(`
      head -c 1M /dev/urandom >${folder}/mail.want; truncate --size=$(blockdev --getsize64 ${present}) ${folder}/mail.want
      dd if=${folder}/mail.want of=${present} bs=1M conv=fsync status=none`);
    const disk = `<disk type='block' device='disk'>
      <driver name='qemu' type='raw' cache='none' io='native' discard='unmap'/>
      <source dev='${present}'/><target dev='vda' bus='virtio'/></disk>`;
    await define(site, domain('mail', disk));
    await site.backUp('mail');
    const rollBack = (...flags: string[]) =>
      site.vmcl('restore', 'mail', '-r', site.repository, '--replace', ...flags);
    const diskNow = (): Promise<string> => site.shell('virsh domblklist mail --details');

    expect((await rollBack('--yes')).stderr).toContain('--pool POOL or --device vda=DEVICE');
    expect((await rollBack('--yes', '--device', `vda=${present}`)).stderr).toContain('a disk of the VM mail');
    expect((await rollBack('--yes', '--device', site.lab.devices.spare)).stderr).toContain('mounted on');
    expect((await rollBack('--device', other)).stdout).toMatch(/overwrites all of .* which holds ext4/);
    expect(await site.shell(`blkid --probe ${other}`)).toContain('ext4');

    expect(await rollBack('--yes', '--into', other, '--format', 'raw')).toMatchObject({ exitCode: 0 });
    expect(await diskNow()).toMatch(new RegExp(`block +disk +vda +${other}`));
    await site.shell(`set -e; cmp ${folder}/mail.want ${present}
      truncate --size=$(blockdev --getsize64 ${other}) ${folder}/mail.want; cmp ${folder}/mail.want ${other}
      virsh start mail; virsh destroy mail
      mkdir ${folder}/pool; virsh pool-create-as files dir --target ${folder}/pool`);

    expect(await rollBack('--yes', '--pool', 'files')).toMatchObject({ exitCode: 0 });
    expect(await diskNow()).toContain(
      await site.shell('virsh vol-path --pool files mail-vda.qcow2 | xargs echo -n'),
    );
    await site.shell('virsh undefine mail; virsh pool-destroy files');
  });

  test('a VM whose seeds are lost starts with those of its restore point, also from a copy', async () => {
    const site = lab();
    await defineSeeded(site);
    await site.shell('virsh start seeded');
    expect((await site.backUp('seeded')).leftOut).toEqual([]);
    const second = `${folder}/second-for-seeds`;
    await site.mustVmcl('init', second, '--on-system-disk');
    await site.mustVmcl('copy', 'seeded', '-r', site.repository, '--to', second);
    await site.shell(`virsh destroy seeded; virsh undefine seeded; mv ${folder}/seeds ${folder}/seeds.want`);

    await site.mustVmcl('restore', 'seeded', '-r', second, '--replace', '--yes');

    await site.shell(`set -e; cd ${folder}; virsh start seeded
      cmp seeds.want/seed.iso seeded-sda.iso; cmp seeds.want/config.ign seeded-fwcfg0.ign`);
    expect(await site.shell('virsh dumpxml seeded')).toMatch(/seeded-fwcfg0\.ign.*seeded-sda\.iso/s);
    await site.shell('virsh destroy seeded; virsh undefine seeded');
  });
}
