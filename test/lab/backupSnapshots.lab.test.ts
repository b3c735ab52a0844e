import { afterAll, beforeAll, expect, test } from 'vitest';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { LabConsole } from '../support/labConsole.ts';
import { PausedVm } from './backup/pausedVm.ts';
import { BackupSite } from './backup/site.ts';

/** An admin works with virsh on VMs that are backed up, on a single host with its agent. */

const mib = 2 ** 20;

let site: BackupSite;
let admin: LabConsole;
beforeAll(async () => {
  site = await BackupSite.open(process.env.MINIME_LAB ?? 'bsnaps');
  await PausedVm.prepare(site);
  admin = await LabConsole.open(site.lab);
  await admin.addHosts();
  const { operationId } = await admin.call('deploy.alone', { hostId: admin.hostIds.get(site.host) ?? '' });
  const { error } = await admin.finished(operationId);
  if (error !== undefined) throw new Error(error.message);
});
afterAll(async () => {
  await admin?.close();
  await site?.lab.down();
});

/** How the first disk was read. Expects the point to hold what the guest sees. */
async function backUp(vm: PausedVm, ...options: string[]): Promise<string | undefined> {
  const { name, disks, warnings } = await site.backUp(vm.name, ...options);
  expect(await vm.differences(site.repository, name)).toEqual([]);
  expect(warnings?.join() ?? '').not.toContain('not tracked');
  return disks[0]?.read.what;
}

async function backedUp(name: string, ...options: string[]): Promise<PausedVm> {
  const vm = await PausedVm.define(site, name, ['qcow2', 'qcow2']);
  await vm.start();
  await backUp(vm, ...options);
  return vm;
}

/** Waits until the agent has removed the bitmaps from the images, and says how long that took. */
async function takeSnapshot(vm: PausedVm): Promise<void> {
  const took = await site.shell(`set -e; notes=/run/minime/bitmaps/$(virsh domuuid ${vm.name})
    virsh -q snapshot-create-as ${vm.name} before; start=$(date +%s%3N)
    timeout 30 sh -c "while grep -qs 'isInImages.:true' $notes/*; do sleep 0.02; done"; echo $(($(date +%s%3N) - start))`);
  console.log(`${vm.name} could be reverted ${took.trim()} ms after its snapshot.`);
}

async function changeAndRevert(vm: PausedVm): Promise<void> {
  const before = vm.sees.get('vda') ?? Buffer.alloc(0);
  await vm.write('vda', 4 * mib, 4096, 9);
  await vm.virsh('snapshot-revert', 'before');
  vm.sees.set('vda', before);
  expect(await vm.virsh('domstate')).toContain('paused');
}

test('a running VM is reverted to a snapshot that was taken after its backup', async () => {
  const vm = await backedUp('erp');
  await takeSnapshot(vm);
  await changeAndRevert(vm);
  expect(await backUp(vm)).toBe('all');
  await changeAndRevert(vm);
  await vm.remove();
});

test('a snapshot costs no whole read, also after a restart of the VM', async () => {
  const vm = await backedUp('kept');
  await vm.write('vda', 3 * mib, 4096, 1);
  await vm.stop();
  await vm.start();
  await takeSnapshot(vm);
  await vm.write('vdb', 3 * mib, 4096, 2);
  expect(await site.backUp(vm.name)).toMatchObject({ read: 2 * 65_536, stored: 2 * 4096 });
  await vm.remove();
});

test('a VM that must not be tainted is reverted too', async () => {
  const vm = await backedUp('pure', '--no-track-in-memory');
  await takeSnapshot(vm);
  expect(await vm.virsh('dominfo')).not.toContain('custom monitor');
  await changeAndRevert(vm);
  await vm.remove();
});

test('a VM that is off is reverted', async () => {
  const vm = await backedUp('cold');
  await vm.stop();
  await takeSnapshot(vm);
  expect(await vm.virsh('snapshot-revert', 'before')).not.toContain('error');
  await vm.remove();
});

const bitmapsIn = (vm: PausedVm, target: string): Promise<string> =>
  site.shell(`qemu-img info -U ${vm.pathOf(target)} | grep 'name: minime-' || true`);

test('after a crash a disk is resized without a backup, and a clean restart keeps the tracking', async () => {
  // A single host would otherwise start a VM again that it has seen running before its crash.
  await site.shell(
    `echo '${JSON.stringify({ failover: { ...initialPolicy.failover, restartsPerHour: 0 } })}' | vmcl policy set`,
  );
  const [crashed, off, clean] = [await backedUp('crashed'), await backedUp('down'), await backedUp('clean')];
  for (const vm of [clean, off, crashed]) {
    await vm.stop();
    await vm.start();
    if (vm !== clean) await vm.crash();
  }
  await crashed.start();
  await expect.poll(() => bitmapsIn(crashed, 'vdb')).toBe('');
  await crashed.grow('vdb');
  await expect.poll(() => bitmapsIn(off, 'vdb')).toBe('');
  expect(await off.virsh('domstate')).toContain('shut off');
  // The agent may still have the image open.
  await expect.poll(() => site.shell(`qemu-img resize ${off.pathOf('vdb')} +1M`)).toContain('resized');
  expect(await backUp(clean)).toBe('changes');
});
