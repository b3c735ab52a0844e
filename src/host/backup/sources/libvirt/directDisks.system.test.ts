import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished } from 'vitest';
import { disksIn } from '../../../adapters/linux/libvirt/definitions/disk.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { ChildRunner } from '../../../adapters/linux/runner/childRunner.ts';
import { sharedUnderLocks } from './directDisks.ts';

/** Opens the disk as libvirt does for `<shareable/>`. Resolves with what stops the VM. */
async function startVm(path: string): Promise<() => Promise<unknown>> {
  const vm = spawn('qemu-system-x86_64', [
    ...'-S -nodefaults -display none -qmp stdio -device virtio-blk,drive=disk,share-rw=on'.split(' '),
    ...['-blockdev', `raw,node-name=disk,file.driver=file,file.filename=${path},file.auto-read-only=on`],
  ]);
  const ended = once(vm, 'exit');
  onTestFinished(() => void vm.kill());
  vm.stdin.write('{"execute":"qmp_capabilities"}\n');
  for await (const line of createInterface(vm.stdout)) if (line.includes('"return"')) break;
  return () => {
    vm.kill();
    return ended;
  };
}

it('a shareable disk stays in the snapshot unless another VM has it open, by any path', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-shared-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [path, link] = [join(folder, 'disk.raw'), join(folder, 'link.raw')];
  await writeFile(path, Buffer.alloc(65_536));
  await symlink(path, link);
  const disks = disksIn(
    `<domain><devices><disk><source file='${path}'/><target dev='vdb'/><shareable/></disk></devices></domain>`,
  );
  const runner = new ChildRunner();
  const readDirectly = () => sharedUnderLocks({ runner, virsh: new Virsh(runner) }, disks, true);
  await startVm(path);
  expect(await readDirectly()).toEqual([]);
  const stopPartner = await startVm(link);
  expect(await readDirectly()).toEqual(disks);
  await stopPartner();
  expect(await readDirectly()).toEqual([]);
});
