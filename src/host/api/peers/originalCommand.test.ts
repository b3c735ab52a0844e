import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import { expectedFrom, expectVm, takeExpected } from '../../cluster/run-files/expectedVms.ts';
import { movesDisplay } from '../../cluster/run-files/moves.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { dispatchHandlers } from './handlers.ts';
import { answerOriginalCommand } from './originalCommand.ts';

const libvirt = "sh -c 'virt-ssh-helper 'qemu:///system''";
const vm = { uuid: 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa', name: 'vm' };
let folder = '';
/** The host that is called. */
let fake: FakeHost;
/** What n2, the host whose key is used, answers when asked whether the VM is leaving it. */
let leaving: boolean;
let ran: string[][];
const run = (argv: readonly string[]): Promise<number> => {
  ran.push([...argv]);
  return Promise.resolve(0);
};

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-original-'));
  fake = new FakeHost(folder);
  ran = [];
  leaving = true;
  // Only n2, which has the VM, can know that it is leaving.
  fake.host.peers.call = (host, name) => {
    if (host !== 'n2' || name !== 'vm.leaving') throw new Error(`${host} is asked for ${name}`);
    return Promise.resolve({ leaving } as never);
  };
});
afterEach(() => rm(folder, { recursive: true }));

const refused = { kind: 'not-permitted' };

describe('libvirt', () => {
  it('is accessible to a host while a VM is expected from it', async () => {
    await expectVm(fake.host, 'n2', vm);
    expect(await answerOriginalCommand(fake.host, 'n2', libvirt, { run })).toBe(0);
    expect(ran).toEqual([['virt-ssh-helper', 'qemu:///system']]);
  });

  it('is not accessible just because the holder of a host key claims that a VM is coming', async () => {
    leaving = false;
    const call = dispatchHandlers(fake.host, 'n2')['vm.expect']({ ...vm, home: 'n2' });
    await expect(call).rejects.toMatchObject(refused);
    await expect(answerOriginalCommand(fake.host, 'n2', libvirt, { run })).rejects.toMatchObject(refused);
    expect(ran).toEqual([]);
  });

  it('is not accessible for a VM whose disks are others here', async () => {
    const disks = [{ kind: 'file' as const, at: '/srv/vms/a.qcow2', type: 'nfs4' }];
    fake.host.hypervisor.checkDisks = async (given) => {
      if (given.length > 0) throw new MinimeError({ kind: 'conflict', message: 'It is not mounted.' });
    };
    const call = dispatchHandlers(fake.host, 'n2')['vm.expect']({ ...vm, home: 'n2', disks });
    await expect(call).rejects.toMatchObject({ kind: 'conflict' });
    await expect(answerOriginalCommand(fake.host, 'n2', libvirt, { run })).rejects.toMatchObject(refused);
  });

  it('is accessible to no other host, and not after the time limit', async () => {
    await expectVm(fake.host, 'n2', vm);
    await expect(answerOriginalCommand(fake.host, 'n3', libvirt, { run })).rejects.toMatchObject(refused);
    fake.now += 2 * 60_000;
    await expect(answerOriginalCommand(fake.host, 'n2', libvirt, { run })).rejects.toMatchObject(refused);
    expect(ran).toEqual([]);
  });

  it('accepts one migration of that VM', async () => {
    await expectVm(fake.host, 'n2', vm);
    expect(await takeExpected(fake.host, 'n3', vm.uuid)).toBe(false);
    const takes = await Promise.all([1, 2, 3].map(() => takeExpected(fake.host, 'n2', vm.uuid)));
    expect(takes.filter(Boolean)).toHaveLength(1);
    expect(await expectedFrom(fake.host, 'n2')).toEqual([]);
  });

  it.each(['sh', `${libvirt}; id`, "sh -c 'virt-ssh-helper 'qemu:///session''", ''])(
    'is all that can be run: %s',
    async (command) => {
      await expectVm(fake.host, 'n2', vm);
      await expect(answerOriginalCommand(fake.host, 'n2', command, { run })).rejects.toMatchObject(refused);
      expect(ran).toEqual([]);
    },
  );
});

describe('a backup disk', () => {
  const served: string[] = [];
  const serveBackups = async (at: string): Promise<void> => void served.push(at);
  const ask = (command: string): Promise<number> =>
    answerOriginalCommand(fake.host, 'n2', command, { run, serveBackups });
  const disk = '/var/lib/minime/backup/san-1';

  it('is accessible on the host that holds it, and nothing else is', async () => {
    fake.mounts = [{ folder: disk, fsType: 'xfs', source: '/dev/sdb', readOnly: false }];
    expect(await ask('vmcl backup serve disk://san-1')).toBe(0);
    expect(served).toEqual(['san-1']);
    for (const command of [
      'vmcl backup serve /etc',
      'vmcl backup serve disk://san-1/../..',
      'vmcl backup serve disk://san-1 ',
      'vmcl backup serve  disk://san-1',
      'vmcl backup serve disk://san-1\n',
      'sh -c disk://san-1',
    ])
      await expect(ask(command)).rejects.toMatchObject(refused);
    await expect(ask('vmcl backup serve disk://san-2')).rejects.toMatchObject({ kind: 'not-found' });
    expect(served).toEqual(['san-1']);
    expect(ran).toEqual([]);
  });
});

describe('a host that is asked whether a VM is leaving it', () => {
  const ask = async (asker: string): Promise<boolean> =>
    (await dispatchHandlers(fake.host, asker)['vm.leaving']({ uuid: vm.uuid })).leaving;
  const show = (state: 'moving' | 'moved', more: object = {}): Promise<void> =>
    movesDisplay(fake.host).show({
      reason: 'maintenance',
      startedAt: 0,
      cancelled: false,
      vms: [{ ...vm, state, to: 'n2' }],
      ...more,
    });

  it('confirms it only to the host that the VM is moving to', async () => {
    fake.define(vm.uuid, vm.name);
    expect(await ask('n2')).toBe(false);
    await show('moving');
    expect(await ask('n2')).toBe(true);
    expect(await ask('n3')).toBe(false);
    await show('moved');
    expect(await ask('n2')).toBe(false);
  });

  it('denies it for moves that have ended, and for a VM that is not running', async () => {
    await show('moving');
    expect(await ask('n2')).toBe(false);
    fake.define(vm.uuid, vm.name);
    await show('moving', { endedAt: 1 });
    expect(await ask('n2')).toBe(false);
  });
});

it('refuses to move a VM to any host but the one that asks', async () => {
  const call = dispatchHandlers(fake.host, 'n2')['vm.moveTo']({ uuid: vm.uuid, to: 'n3' });
  await expect(call).rejects.toMatchObject(refused);
});
