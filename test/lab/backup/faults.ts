import { beforeAll, expect, test } from 'vitest';
import { ballastBytes, type Recorder } from './recorder.ts';
import type { BackupSite } from './site.ts';

/** What may go wrong while the VM of `guest` is backed up. Each time the next backup must succeed by itself. */
export function faultTests(lab: () => { site: BackupSite; guest: Recorder }): void {
  let site: BackupSite;
  let guest: Recorder;
  let vm: string;
  beforeAll(() => {
    ({ site, guest } = lab());
    vm = guest.name;
  });

  const hasJob = async (): Promise<boolean> =>
    (await site.lab.run(site.host, ['virsh', 'backup-dumpxml', vm])).exitCode === 0;
  const pointCount = async (): Promise<number> =>
    JSON.parse(await site.mustVmcl('list', '-r', site.repository, '--json')).points.length;

  /**
   * True once a backup reads both disks. libvirt already shows the job while QEMU begins it, but only then are the new
   * images made.
   */
  const isReading = async (): Promise<boolean> => {
    const made = ['vda', 'vdb'].map((disk) => `${site.repository}/*/.new-*/${disk}.hashes`);
    return (
      (await hasJob()) && (await site.lab.run(site.host, ['sh', '-c', `ls ${made.join(' ')}`])).exitCode === 0
    );
  };

  /** Runs a slow backup, calls `meanwhile` once it reads the disks, and resolves with the result of the backup. */
  async function interrupted(meanwhile: () => Promise<unknown>, ...options: string[]) {
    const argv = ['-r', site.repository, '--full', '--limit', '2', '--reserve', '100', ...options];
    const running = site.vmcl('run', vm, ...argv);
    let hasEnded = false;
    const end = (): void => {
      hasEnded = true;
    };
    void running.then(end, end);
    await expect.poll(async () => hasEnded || (await isReading())).toBe(true);
    if (hasEnded) throw new Error(`the backup ended too early: ${JSON.stringify(await running)}`);
    await meanwhile();
    return await running;
  }

  /**
   * Checks that a failed backup left nothing behind: no job, no partial restore point, no file of ours. The
   * guest must still write, and the next backup must be incremental.
   */
  async function expectCleanRecovery(pointsBefore: number): Promise<void> {
    await expect.poll(hasJob).toBe(false);
    await guest.expectStillWriting();
    expect((await site.backUp(vm)).disks.map(({ read }) => read.what)).toEqual(['changes', 'changes']);
    expect(await pointCount()).toBe(pointsBefore + 1);
    expect(
      await site.shell(
        `find /var/lib/libvirt/qemu ${site.repository} -name '*minime-backup*' -o -name '.new-*'`,
      ),
    ).toBe('');
  }

  test('after a crash of QEMU during a backup, the next one reads everything but stores only what changed', async () => {
    const crashed = await interrupted(() => site.shell(`kill -9 $(cat /run/libvirt/qemu/${vm}.pid)`));
    expect(crashed).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('stopped during its backup'),
    });
    await expect.poll(() => site.shell(`virsh domstate ${vm}`)).toContain('shut off');
    await site.lab.startVm(site.host, vm);
    await guest.expectStillWriting();
    const after = await site.backUp(vm);
    expect(after.disks[0]?.read).toMatchObject({
      what: 'all',
      why: expect.stringMatching(/bitmap|checkpoint/),
    });
    expect(after.stored).toBeLessThan(ballastBytes);
    await expectCleanRecovery(await pointCount());
  });

  test('a backup ends before it harms the guest or blocks other work, and leaves nothing behind', async () => {
    const before = await pointCount();
    await site.shell('mkdir -p /scratch /run/minime/starting; mount -t tmpfs -o size=100m tmpfs /scratch');
    const starting = JSON.stringify({
      ...{ uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', name: 'web', memory: 1, vcpus: 1 },
      ...{ since: Date.now(), until: Date.now() + 600_000 },
    });
    const note = '/run/minime/starting/web.json';
    const cases: { cause: () => Promise<unknown>; says?: string; exitCode: number; options?: string[] }[] = [
      {
        cause: () => site.shell('dd if=/dev/zero of=/scratch/other bs=1M count=80 2>&1'),
        options: ['--scratch', '/scratch', '--reserve', '30'],
        says: 'to protect the VM',
        exitCode: 5,
      },
      // A migration begins by stopping the backup.
      { cause: () => site.mustVmcl('stop', vm), says: 'was ended from outside', exitCode: 7 },
      {
        cause: () => site.shell(`echo '${starting}' >${note}`),
        says: 'starting VMs of a failed host',
        exitCode: 7,
      },
      { cause: () => site.shell('kill -INT $(cat /run/backup.pid)'), says: 'was cancelled', exitCode: 1 },
      { cause: () => site.shell('kill -9 $(cat /run/backup.pid)'), exitCode: 137 },
    ];
    // A process that is killed says nothing.
    const said = (text?: string) => (text === undefined ? {} : { stderr: containing(text) });
    const containing = (text: string): unknown => expect.stringContaining(text);
    for (const { cause, options = [], says, exitCode } of cases) {
      const ended = await interrupted(cause, ...options);
      expect(ended).toMatchObject({ exitCode, ...said(says) });
      await site.shell(`rm -f ${note}`);
      await expect.poll(hasJob).toBe(false);
      await guest.expectStillWriting();
    }
    expect(await site.shell('ls /scratch')).toBe('other\n');

    // A reset of the guest ends neither QEMU nor the backup.
    const reset = await interrupted(() => site.shell(`virsh reset ${vm}`), '--limit', '10');
    expect(reset).toMatchObject({ exitCode: 0 });
    await guest.expectStillWriting();

    const { exitCode, stderr } = await interrupted(async () => {
      const second = await site.vmcl('run', vm, '-r', site.repository);
      expect(second.stderr).toContain('is being backed up already');
      await site.shell(`virsh destroy ${vm}`);
    });
    expect(stderr).toContain('The VM stopped during its backup');
    expect(exitCode).toBe(4);
    await site.lab.startVm(site.host, vm);
    await expectCleanRecovery(before + 1);
  });

  test('a restart of libvirt during a backup leaves nothing behind either', async () => {
    const before = await pointCount();
    const { exitCode } = await interrupted(() => site.shell('systemctl restart libvirtd.service'));
    // The backup may or may not have survived the restart, but its exit code says which.
    await expectCleanRecovery(exitCode === 0 ? before + 1 : before);
  });

  test('a repository that fails during a backup costs only that backup', async () => {
    const before = await pointCount();
    const { exitCode, stderr } = await interrupted(() => site.lab.breakDisk('spare'));
    expect(stderr).toContain(`${site.repository} does not answer any more, or its disk has errors.`);
    expect(exitCode).toBe(5);
    expect(await hasJob()).toBe(false);
    await site.lab.mendDisk('spare');
    await site.shell(`umount ${site.repository}`);
    const unmounted = await site.vmcl('run', vm, '-r', site.repository);
    expect(unmounted.stderr).toContain('There is no backup repository');
    expect(unmounted.exitCode).toBe(3);
    await site.mount();
    await expectCleanRecovery(before);
  });

  test('a guest that switches itself off ends its backup', async () => {
    const before = await pointCount();
    const { exitCode, stderr } = await interrupted(() => site.shell(`virsh send-key ${vm} KEY_Q`));
    expect(stderr).toContain('The VM stopped during its backup');
    expect(exitCode).toBe(4);
    await expect.poll(() => site.shell(`virsh domstate ${vm}`)).toContain('shut off');
    await site.lab.startVm(site.host, vm);
    await expectCleanRecovery(before);
  });

  test('after a power cut of the host during a backup, the next one stores only what changed', async () => {
    const before = await pointCount();
    await interrupted(() => site.lab.kill(site.host));
    await site.lab.boot(site.host);
    await site.mount();
    await site.lab.startVm(site.host, vm);
    const after = await site.backUp(vm);
    expect(after.disks[0]?.read.what).toBe('all');
    expect(after.stored).toBeLessThan(ballastBytes);
    await expectCleanRecovery(before + 1);
    await site.mustVmcl('verify', vm, '-r', site.repository);
  });
}
