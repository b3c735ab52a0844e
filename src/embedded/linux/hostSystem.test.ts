import { expect, it } from 'vitest';
import { FileTree } from './fileTree.ts';
import { HostSystem } from './hostSystem.ts';

it('gives a host that an earlier release saved the folder in which a removal looks for VMs', () => {
  const system = new HostSystem('n1', { clock: { now: () => 0 }, shared: new FileTree(() => 0) });
  const saved = system.capture();
  system.restore({ ...saved, files: saved.files.filter(({ path }) => path !== '/etc/libvirt/qemu') });
  expect(system.at('/etc/libvirt/qemu')?.kind).toBe('folder');
});
