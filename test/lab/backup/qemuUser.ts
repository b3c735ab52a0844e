import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitUntil } from '../../support/progress.ts';
import { Recorder } from './recorder.ts';
import type { BackupSite } from './site.ts';

const vm = 'plain';
/** Its file system shares no blocks, so each point is a qcow2 image on top of the one before. */
const repository = '/srv/vms/my backups';
const nic =
  "<interface type='bridge'><source bridge='vmbr0'/><model type='virtio'/><rom enabled='no'/></interface>";

/** QEMU is not root, and a repository is open only to root. */
export function qemuUserTests(lab: () => BackupSite): void {
  let site: BackupSite;
  let guest: Recorder;
  let at: { folder: string; vm: string; point: string };
  const run = ['run', vm, '-r', repository, '--json', '--limit', '0', '--reserve', '100'] as const;
  beforeAll(async () => {
    site = lab();
    // It would only take processor time from these tests.
    await site.lab.stopVm(site.host, 'recorder');
  });
  afterAll(() => site.lab.startVm(site.host, 'recorder'));

  const pidOf = (name: string): Promise<string> => site.shell(`cat /run/libvirt/qemu/${name}.pid`);
  const definitionOf = (name: string): Promise<string> => site.shell(`virsh dumpxml ${name} --inactive`);
  const remove = (name: string): Promise<string> =>
    site.shell(`virsh destroy ${name}; virsh undefine ${name}; rm -r /srv/vms/${name}-*`);
  /** As the console orders it. Resolves with the last line of the answer. */
  const rollBack = async (to: object = {}): Promise<string> => {
    const order = { name: 'restore', params: { ...at, to: { kind: 'in-place', start: 'at-once', ...to } } };
    const working = site.work(order);
    // The guest ignores the request to shut down, and gets a minute for it.
    await waitUntil('the roll-back has ended', () => working.then(() => true), { timerS: 60 });
    return (await working).trim().split('\n').at(-1) ?? '';
  };

  test('a backup with its scratch files where QEMU cannot go is refused in words', async () => {
    await site.shell('mkdir -m 700 /srv/vms/closed; mkdir /srv/vms/closed/below');
    guest = await Recorder.start(site.lab, site.host, vm, nic);
    expect(await site.shell(`stat --format=%U /proc/${(await pidOf(vm)).trim()}/task`)).toBe(
      'libvirt-qemu\n',
    );
    await site.mustVmcl('init', repository, '--on-system-disk');
    const refused = await site.vmcl(...run, '--scratch', '/srv/vms/closed/below');
    expect(refused).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('QEMU cannot use files in'),
    });
    await site.mustVmcl(...run);
    await guest.expectStillWriting();
    const { name: point } = JSON.parse(await site.mustVmcl(...run));
    at = { folder: repository, vm: (await site.shell(`virsh domuuid ${vm}`)).trim(), point };
  });

  test('a roll-back after which the VM would not start is refused while it still runs', async () => {
    const before = [await pidOf(vm), await definitionOf(vm), await site.shell('ls -AR /srv/vms/closed')];
    expect(await rollBack({ folder: '/srv/vms/closed/below' })).toContain('QEMU cannot use files in');
    await site.shell('ip link set vmbr0 down; ip link set vmbr0 name away');
    expect(await rollBack()).toContain('this host lacks: the bridge vmbr0');
    await site.shell('ip link set away name vmbr0; ip link set vmbr0 up');
    const image = `'${repository}/${at.vm}/${at.point}/vda.qcow2'`;
    await site.shell(`mv ${image} ${image}.away`);
    expect(await rollBack()).toContain('could not read that restore point');
    await site.shell(`mv ${image}.away ${image}`);
    expect([await pidOf(vm), await definitionOf(vm), await site.shell('ls -AR /srv/vms/closed')]).toEqual(
      before,
    );
  });

  test('a running VM is rolled back at once, and still has its restore point after a power cut', async () => {
    expect(await rollBack()).toContain('"started":true');
    await guest.expectStillWriting();
    await site.lab.kill(site.host);
    await site.lab.boot(site.host);
    await site.mount();
    await site.lab.startVm(site.host, vm);
    await guest.expectStillWriting();
    expect(await definitionOf(vm)).toContain(repository);
    await site.mustVmcl('finish', vm, '-r', repository);
    expect(await definitionOf(vm)).not.toContain(repository);
    await site.expectPrivate(repository);
    await remove(vm);
  });

  test('a VM that is defined for KVM is test-booted on a host where QEMU has none', async () => {
    await site.lab.addVm(site.host, { name: 'fast' });
    // Not through libvirt's own checks: this host would refuse the definition.
    await site.shell(`sed -i "s/<domain type='qemu'/<domain type='kvm'/; s/<cpu .*\\/>/<cpu mode='host-passthrough'\\/>/" /etc/libvirt/qemu/fast.xml
      systemctl restart libvirtd.service`);
    expect(await definitionOf('fast')).toContain("<domain type='kvm'>");
    await site.backUp('fast');
    const report = JSON.parse(
      await site.mustVmcl('test-boot', 'fast', '-r', site.repository, '--wait', '20', '--json'),
    );
    expect(report.text).toContain('its processor was emulated');
    expect(report.text).not.toContain('It stopped');
    await site.shell('virsh undefine fast');
  });

  test('a point of another cluster runs at once if the admin trusts it, whatever the umask', async () => {
    const key = '/var/lib/minime/backup.key';
    await site.shell(`mv ${key} ${key}.away`);
    try {
      await site.shell(`umask 077; cd /srv/vms
        node vmcl.cjs backup restore ${vm} -r '${repository}' --any-key --into /srv/vms --as foreign --at-once`);
      await site.lab.startVm(site.host, 'foreign');
      await site.mustVmcl('finish', 'foreign', '-r', repository);
    } finally {
      await site.shell(`mv ${key}.away ${key}`);
    }
    expect(await site.shell('stat --format=%a /srv/vms/foreign-vda.qcow2')).toBe('600\n');
    await remove('foreign');
  });

  test('a VM to which release 0.1.0 gave the files of a restore point gets its own disks', async () => {
    // That worked only after an admin had opened the folders.
    const first = (await site.shell(`ls -d '${repository}/${at.vm}'/*Z | head -n 1`)).trim();
    const disk = (
      target: string,
    ): string => `<disk type='file' device='disk'><driver name='qemu' type='qcow2'/>
      <source file='/srv/vms/older-${target}.qcow2'/><target dev='${target}' bus='virtio'/>
      <backingStore type='file'><format type='qcow2'/><source file='${first}/${target}.qcow2'/><backingStore/></backingStore></disk>`;
    await site.shell(`set -e
      chmod 711 '${repository}' '${first}/..' '${first}'
      qemu-img create -q -f qcow2 -F qcow2 -b '${first}/vda.qcow2' /srv/vms/older-vda.qcow2
      echo "<domain type='qemu'><name>older</name><memory unit='MiB'>64</memory><os><type>hvm</type></os>
        <devices>${disk('vda')}</devices></domain>" >/run/older.xml
      virsh define /run/older.xml
      virsh start older --paused`);
    const finished = JSON.parse(await site.mustVmcl('finish', 'older', '-r', repository, '--json'));
    expect(finished).toEqual({ points: 1, problems: [] });
    expect(await definitionOf('older')).not.toContain(repository);
    await site.shell(`virsh destroy older && qemu-img compare /srv/vms/older-vda.qcow2 '${first}/vda.qcow2'`);
    await site.shell('virsh undefine older');
  });
}
