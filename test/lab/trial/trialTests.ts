import { beforeAll, describe, expect, test } from 'vitest';
import { trialVm } from '../../../src/host/adapters/linux/libvirt/trial/mark.ts';
import type { Lab } from '../lab.ts';
import { alone, installTrials, tryOn } from './site.ts';

/** Runs on n1, on a bridge that the other hosts do not have. */
export const vm = 'web';
const secret = '9a51e0c7-36bd-4d0e-8f72-c4b6a1d93e05';

/** Leaves `web` running. n2 has no VM before or after these tests. */
export function trialTests(site: () => Lab): void {
  describe('a trial start on another host', () => {
    let lab: Lab;
    /** The definition of the VM, changed to use shared storage and a bridge that all hosts have. */
    let xml: string;

    beforeAll(async () => {
      lab = site();
      await installTrials(lab);
      await lab.exec('n1', ['ip', 'link', 'add', 'vmbr7', 'type', 'bridge']);
      await lab.addVm('n1', { name: vm, bridge: 'vmbr7' });
      await lab.startVm('n1', vm);
      const dumped = await lab.exec('n1', ['virsh', 'dumpxml', vm, '--inactive', '--security-info']);
      xml = dumped.replace('vmbr7', 'vmbr0');
      // An agent tries the VMs that it finds a minute after its start. `agentTrialTest` looks at the result.
      await lab.exec('n2', ['systemctl', 'restart', 'minime-agent']);
    });

    const device = (text: string): string => xml.replace('<devices>', `<devices>${text}`);
    const titles = async (...domains: string[]): Promise<string[]> =>
      (await tryOn(lab, 'n2', domains)).map(
        ({ obstacles, error }) => error ?? obstacles?.map(({ title }) => title).join('; ') ?? 'no result',
      );

    test('finds what a host lacks, and leaves nothing behind', async () => {
      const found = await titles(
        xml,
        xml.replace('vmbr0', 'vmbr7'),
        xml.replace(/machine='[^']+'/, "machine='pc-q35-99.0'"),
        xml.replace(
          /<cpu .*<\/cpu>/s,
          "<cpu mode='custom' match='exact' check='full'><model fallback='forbid'>Skylake-Server-IBRS</model></cpu>",
        ),
        xml.replace('<vcpu', '<memoryBacking><hugepages/></memoryBacking><vcpu'),
        device(`<disk type='network' device='disk'>
          <auth username='vms'><secret type='ceph' uuid='${secret}'/></auth>
          <source protocol='rbd' name='vms/data'><host name='192.0.2.31'/></source><target dev='vdb' bus='virtio'/>
        </disk>`),
        device("<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>"),
        device(`<disk type='network' device='disk'>
          <source protocol='nbd' name='data'><host name='127.0.0.1' port='1'/></source><target dev='vdb' bus='virtio'/>
        </disk>`),
      );
      expect(found).toEqual([
        '',
        'no bridge vmbr7',
        'its QEMU does not have the machine type pc-q35-99.0',
        expect.stringMatching(/^its CPU lacks .* more features$/),
        'too few free huge pages',
        'a secret of the VM is missing',
        'no TPM emulator',
        'disk vdb cannot be reached',
      ]);
      expect((await lab.exec('n2', [...alone, 'virsh', 'list', '--all', '--name'])).trim()).toBe('');
      const places = '/run/minime /run/libvirt /var/lib/libvirt /var/log /etc';
      const left = `find ${places} -name trial -o -name "*${trialVm.name}*" -o -name "*${trialVm.uuid}*"`;
      expect(await lab.exec('n2', [...alone, 'sh', '-c', left])).toBe('');
    });

    test('finds problems of the disks on that host', async () => {
      const local = '/var/lib/libvirt/images/base.qcow2';
      await lab.exec('n1', [
        ...['sh', '-c'],
        `qemu-img create -q -f qcow2 ${local} 8M && cd /srv/vms &&
       qemu-img create -q -f qcow2 -F qcow2 -b ${local} overlay.qcow2 && qemu-img create -q -f qcow2 locked.qcow2 8M`,
      ]);
      await lab.exec('n2', ['mount', '--bind', '-o', 'ro', '/srv/vms/locked.qcow2', '/srv/vms/locked.qcow2']);
      const disk = (path: string): string => xml.replace(`/srv/vms/${vm}.qcow2`, path);
      const found = await titles(
        disk('/srv/vms/gone.qcow2'),
        disk('/srv/vms/overlay.qcow2'),
        disk('/srv/vms/locked.qcow2'),
        device(
          "<disk type='volume' device='disk'><source pool='fast' volume='a'/><target dev='vdb' bus='virtio'/></disk>",
        ),
        device(`<disk type='file' device='cdrom'><source file='/iso/setup.iso' startupPolicy='requisite'/>
        <target dev='sda' bus='sata'/><readonly/></disk>`),
        xml.replace(
          '</type>',
          "</type><loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader><nvram template='/usr/share/OVMF/OVMF_VARS_4M.fd'>/vm/firmware/web.fd</nvram>",
        ),
      );
      await lab.exec('n2', ['umount', '/srv/vms/locked.qcow2']);
      expect(found).toEqual([
        'disk vda is not there',
        'the base image of disk vda is not there',
        'disk vda cannot be written',
        'disk vdb is not there',
        'disk sda is not there',
        // The folder for its UEFI variables is created when the VM starts there.
        '',
      ]);
    });

    test('tells the disk of the VM from a copy on other storage', async () => {
      const folder = '/srv/vms/own';
      await lab.exec('n1', [
        'sh',
        '-c',
        `mkdir ${folder} && qemu-img create -q -f qcow2 ${folder}/a.qcow2 8M`,
      ]);
      const own = xml.replace(`/srv/vms/${vm}.qcow2`, `${folder}/a.qcow2`);
      const found = async (): Promise<string[]> => {
        const [result] = await tryOn(lab, 'n2', [own], 'n1');
        return result?.obstacles?.map(({ title }) => title) ?? [result?.error ?? ''];
      };
      expect(await found()).toEqual([]);
      await lab.exec('n2', ['sh', '-c', `cp -r ${folder} /root/own && mount --bind /root/own ${folder}`]);
      expect(await found()).toEqual(['disk vda is another file']);
      // The shell that removes the empty file may end after the trial.
      await expect.poll(() => lab.exec('n2', ['ls', '-A', folder])).toBe('a.qcow2\n');
      await lab.exec('n2', ['umount', folder]);
      await expect.poll(() => lab.exec('n1', ['ls', '-A', folder])).toBe('a.qcow2\n');
      await lab.exec('n1', ['rm', '-r', folder]);
    });

    test('finds a secret that never got its value', async () => {
      const define = `printf "<secret private='yes'><uuid>${secret}</uuid></secret>" >/tmp/secret.xml
        virsh secret-define /tmp/secret.xml`;
      await lab.exec('n2', ['sh', '-c', define]);
      const found = await titles(
        device(`<disk type='network' device='disk'>
          <auth username='vms'><secret type='ceph' uuid='${secret}'/></auth>
          <source protocol='rbd' name='vms/data'><host name='192.0.2.31'/></source><target dev='vdb' bus='virtio'/>
        </disk>`),
      );
      await lab.exec('n2', ['virsh', 'secret-undefine', secret]);
      expect(found).toEqual(['a secret of the VM has no value']);
    });
  });
}
