import { expect, it } from 'vitest';
import type { VmwareHosts } from '../../../ports/vmware.ts';
import { withPacedDisks } from './withPacedDisks.ts';

it('counts all that is read from and written to the disks of a VMware host', async () => {
  const open = async () => ({
    size: 512,
    read: async () => Buffer.from('data'),
    write: async () => undefined,
  });
  const plain = { open: () => ({ openDisk: open, openFlatDisk: open, createDisk: open, changeDisk: open }) };
  const paced: string[] = [];
  const paceTo = (machine: string) => async (bytes: number) => void paced.push(`${machine} ${bytes}`);
  const host = withPacedDisks(plain as unknown as VmwareHosts, paceTo).open(
    { address: 'e1' } as never,
    {} as never,
  );
  expect(String(await (await host.openDisk('1', 'a')).read(0, 1))).toBe('data');
  await (await host.openFlatDisk('a')).read(0, 2);
  await (await host.createDisk('a', 512)).write(0, Buffer.alloc(3));
  const changing = await host.changeDisk('a');
  await changing.read(0, 4);
  await changing.write(0, Buffer.alloc(5));
  expect(changing.size).toBe(512);
  expect(paced).toEqual([1, 2, 3, 4, 5].map((bytes) => `e1 ${bytes}`));
});
