import { describe, expect, test } from 'vitest';
import { type DiskKind, diskBytes, diskKinds, PausedVm } from './pausedVm.ts';
import type { Backup, BackupSite } from './site.ts';

const mib = 2 ** 20;
const block = 65_536;

/** Change tracking of running VMs. `other`: a second repository. */
export function trackingTests(lab: () => BackupSite, other: string): void {
  /** Backs it up, and expects the point to hold what the guest sees, without the help of the sample. */
  const backUp = async (vm: PausedVm, ...options: string[]): Promise<Backup> => {
    const backup = await lab().backUp(vm.name, ...options);
    const repository = options.includes(other) ? other : lab().repository;
    expect(await vm.differences(repository, backup.name)).toEqual([]);
    expect(backup.warnings?.join() ?? '').not.toContain('not tracked');
    return backup;
  };
  const readings = async (vm: PausedVm, ...options: string[]): Promise<string[]> =>
    (await backUp(vm, ...options)).disks.map(({ read }) => read.why ?? read.what);
  const because = (text: string): string => expect.stringContaining(text) as string;
  const running = async (name: string, ...kinds: DiskKind[]): Promise<PausedVm> => {
    const vm = await PausedVm.define(lab(), name, kinds);
    await vm.start();
    return vm;
  };
  const ask = (vm: PausedVm, command: string): Promise<string> =>
    vm.virsh('qemu-monitor-command', `'{"execute":"${command}"}'`);
  const bitmapsOf = async (vm: PausedVm): Promise<string[]> =>
    (await ask(vm, 'query-named-block-nodes')).match(/(?<="name":")minime-[^"]+/g) ?? [];

  describe('change tracking', () => {
    test('covers each kind of disk that only its VM writes to, and leaves one bitmap in each', async () => {
      const vm = await running('tracked', ...(Object.keys(diskKinds) as DiskKind[]));
      await lab().backUp(vm.name);
      for (const [target, kind] of vm.kinds) if (kind !== 'readOnly') await vm.write(target, mib, 4096, 7);
      const whole = (await backUp(vm)).disks.filter(({ read }) => read.what === 'all');
      expect(whole.map(({ target, read }) => [vm.kinds.get(target), read.why])).toEqual([
        ['readOnly', because('what others write')],
        ['shareable', because('what others write')],
      ]);
      expect(await bitmapsOf(vm)).toHaveLength(vm.kinds.size - 2);
      expect(await ask(vm, 'query-named-block-nodes')).not.toContain('minime-backup');
      await vm.remove();
    });

    test('covers a block device on SCSI, and a raw disk with copy-on-read', async () => {
      const device = lab().lab.devices.quorum[lab().host] ?? '';
      const file = '/srv/vms/paused/copied.raw';
      await lab().shell(`truncate -s 8M ${file}`);
      const devices = `<controller type='scsi' model='virtio-scsi'/>
        <disk type='block' device='disk'><driver name='qemu' type='raw'/><source dev='${device}'/><target dev='sda' bus='scsi'/></disk>
        <disk type='file' device='disk'><driver name='qemu' type='raw' copy_on_read='on'/><source file='${file}'/>
        <target dev='vdz' bus='virtio'/><alias name='ua-vdz'/></disk>`;
      const vm = await PausedVm.define(lab(), 'device', [], { devices });
      vm.sees.set('vdz', Buffer.alloc(8 * mib));
      await vm.start();
      await lab().backUp(vm.name);
      await vm.write('vdz', 3 * mib, 4096, 7);
      await vm.virsh('qemu-monitor-command', `--hmp 'qemu-io -d scsi0-0-0-0 "write -P 7 5M 4k"'`);
      expect(await backUp(vm)).toMatchObject({ read: 2 * block, stored: 2 * 4096 });
      await vm.remove();
    });

    test.each(['raw', 'qcow2'] as const)(
      'of %s names what was written, and not the space that was trimmed',
      async (kind) => {
        const vm = await running(`trimmed-${kind}`, kind);
        await backUp(vm);
        await vm.write('vda', mib, diskBytes - mib, 0);
        await vm.write('vda', block, 4096, 7);
        expect(await backUp(vm)).toMatchObject({ read: block });
        await vm.remove();
      },
    );

    test('in memory is apart for each repository, and loses nothing to a backup that fails or is killed', async () => {
      const vm = await running('twice', 'raw');
      await backUp(vm);
      await backUp(vm, '-r', other);
      await vm.write('vda', 3 * mib, 4096, 1);
      expect(await backUp(vm)).toMatchObject({ read: block });
      for (const signal of ['TERM', 'KILL']) {
        await vm.write('vda', 4 * mib, 4 * mib, signal.length + signal.charCodeAt(0));
        const slow = lab().vmcl('run', vm.name, '-r', lab().repository, '--reserve', '100', '--limit', '1');
        await expect.poll(() => ask(vm, 'query-block-exports')).toContain('minime-');
        await lab().shell(`kill -${signal} $(cat /run/backup.pid)`);
        expect((await slow).exitCode).not.toBe(0);
      }
      expect(await backUp(vm)).toMatchObject({ read: 4 * mib });
      expect(await backUp(vm, '-r', other)).toMatchObject({ read: 4 * mib + block });
      expect(await bitmapsOf(vm)).toHaveLength(2);
      await vm.remove();
    });

    test('in memory says why a disk is read whole, and begins again', async () => {
      const vm = await running('anew', 'raw');
      const saved = '/srv/vms/paused/anew.saved';
      const events: [() => Promise<unknown>, string][] = [
        [() => vm.stop(), 'has been stopped or migrated'],
        [
          () =>
            lab().shell(`virsh save anew ${saved} && virsh restore --running ${saved} && virsh suspend anew`),
          'has been stopped or migrated',
        ],
        [() => vm.grow('vda'), 'its size has changed'],
      ];
      await backUp(vm);
      for (const [index, [event, why]] of events.entries()) {
        await vm.write('vda', 3 * mib, 4096, index + 1);
        await event();
        await vm.start();
        expect(await readings(vm)).toEqual([because(why)]);
      }
      await vm.write('vda', 3 * mib, 4096, 8);
      await vm.virsh('snapshot-create-as', 'above --disk-only --no-metadata');
      await vm.write('vda', 5 * mib, 4096, 9);
      await vm.virsh('blockcommit', 'vda --active --pivot');
      expect(await backUp(vm)).toMatchObject({ read: 2 * block });
      await vm.remove();
    });

    // QEMU cuts a bitmap with its disk, and marks nothing when that grows again.
    test('in memory misses a disk that was cut and has grown back, which the check finds and reports', async () => {
      const vm = await running('cut', 'raw');
      await vm.write('vda', 4 * mib, 4 * mib, 1);
      await backUp(vm);
      for (const size of [4 * mib, diskBytes]) await vm.virsh('blockresize', `vda ${size}B`);
      vm.sees.get('vda')?.fill(0, 4 * mib);
      const { name, warnings } = await lab().backUp(vm.name);
      expect(await vm.differences(lab().repository, name)).toEqual([]);
      expect(warnings).toEqual([because('not tracked')]);
      await vm.remove();
    });

    test('in memory can be switched off, and then taints no VM', async () => {
      const vm = await running('untainted', 'raw', 'qcow2');
      const off = '--no-track-in-memory';
      await backUp(vm, off);
      expect(await readings(vm, off)).toEqual([because('switched off'), 'changes']);
      expect(await vm.virsh('dominfo')).not.toContain('custom monitor');
      await backUp(vm);
      expect(await vm.virsh('dominfo')).toContain('custom monitor');
      await backUp(vm, off);
      expect(await bitmapsOf(vm)).toEqual([expect.not.stringContaining('memory')]);
      await vm.remove();
    });

    test('goes on while a VM has snapshots, and lets it be reverted', async () => {
      const vm = await running('reverted', 'qcow2');
      await backUp(vm);
      await vm.virsh('snapshot-create-as', 'before');
      const before = vm.sees.get('vda') ?? Buffer.alloc(0);
      for (const value of [1, 2]) {
        await vm.write('vda', 3 * mib, 4096, value);
        expect(await backUp(vm)).toMatchObject({ read: block });
      }
      await vm.virsh('snapshot-revert', 'before');
      vm.sees.set('vda', before);
      expect(await readings(vm)).toEqual([because('the VM has snapshots')]);
      await vm.virsh('snapshot-delete', 'before');
      await vm.write('vda', 3 * mib, 4096, 3);
      expect(await backUp(vm)).toMatchObject({ read: block });
      await vm.stop();
      await vm.start();
      expect(await readings(vm)).toEqual(['changes']);
      await vm.remove();
    });

    test('notices a changed backing file at once, and takes nothing else for one', async () => {
      const vm = await running('based', 'overlay');
      await backUp(vm);
      await vm.stop();
      await vm.start();
      expect(await readings(vm)).toEqual(['changes']);
      await vm.stop();
      await lab().shell(`qemu-io -f raw -c 'write -P 7 5M 512' ${vm.pathOf('vda')}.base`);
      vm.sees.get('vda')?.fill(7, 5 * mib, 5 * mib + 512);
      await vm.start();
      expect(await readings(vm)).toEqual([because('a backing file has changed')]);
      await vm.virsh('snapshot-create-as', 'above --disk-only --no-metadata');
      expect(await readings(vm)).toEqual([because('another image')]);
      expect(await readings(vm)).toEqual(['changes']);
      await vm.remove();
    });
  });
}
