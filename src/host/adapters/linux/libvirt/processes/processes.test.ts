import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { qemuProcesses } from './processes.ts';

const ledger = 'b41d7c52-0f3e-c9a6-3d18-7e5f60a2c914';

describe('processes of VMs', () => {
  let folder = '';
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'minime-processes-'));
    await mkdir(join(folder, 'owned'));
    await mkdir(join(folder, 'noted'));
  });
  afterEach(() => rm(folder, { recursive: true }));

  const own = process.getuid?.() ?? 0;
  const stranger = own + 1;
  const process_ = async (
    pid: number,
    uid: number,
    cgroup = '/user.slice/user-1000.slice',
  ): Promise<void> => {
    await mkdir(join(folder, 'proc', String(pid)), { recursive: true });
    const write = (name: string, text: string) => writeFile(join(folder, 'proc', String(pid), name), text);
    await write('cmdline', `/usr/local/bin/emulator\0-name\0guest=vm\0-uuid\0${ledger}\0`);
    await write('status', `Name:\tx\nUid:\t${uid}\t${own}\t${own}\t${own}\n`);
    await write('cgroup', `0::${cgroup}\n`);
  };
  const found = async (): Promise<number[]> => {
    const places = { proc: join(folder, 'proc'), owned: join(folder, 'owned'), noted: join(folder, 'noted') };
    return (await qemuProcesses(places)).map(({ pid }) => pid);
  };

  it('belong to the user that QEMU runs as, whatever the program is called', async () => {
    await process_(10, own);
    expect(await found()).toEqual([10]);
  });

  it('do not include those that another user starts with the same arguments', async () => {
    await process_(11, stranger);
    await process_(12, stranger, '/user.slice/machine.slice/x');
    expect(await found()).toEqual([]);
  });

  it('include those that libvirt has recorded or put into the machine cgroup, whoever owns them', async () => {
    await process_(13, stranger);
    await writeFile(join(folder, 'noted', 'vm.pid'), '13');
    await process_(14, stranger, '/machine.slice/machine-qemu\\x2d1\\x2dvm.scope/libvirt/emulator');
    expect(await found()).toEqual([13, 14]);
  });
});
