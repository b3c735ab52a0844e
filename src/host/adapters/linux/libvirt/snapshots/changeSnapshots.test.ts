import { expect, it } from 'vitest';
import { MinimeError } from '../../../../../contract/errors.ts';
import type { Runner, RunResult } from '../../../../ports/runner.ts';
import { Virsh } from '../virsh.ts';
import { bitmapsIn, changeSnapshots } from './changeSnapshots.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const ok: RunResult = { code: 0, stdout: '', stderr: '' };

/** libvirt with a VM that has two checkpoints, the second based on the first. */
function libvirt(
  isActive: boolean,
  refuses = '',
): { tools: Parameters<typeof changeSnapshots>[0]; asked: string[] } {
  const asked: string[] = [];
  const run: Runner['run'] = async (argv) => {
    const command = argv.slice(argv[0] === 'virsh' ? 3 : 0).join(' ');
    asked.push(command);
    if (refuses !== '' && command.startsWith(refuses))
      return { code: 1, stdout: '', stderr: 'error: Failed\nerror: no\n' };
    if (command.startsWith('list')) return { ...ok, stdout: isActive ? `${uuid} vm\n` : '' };
    if (command.startsWith('checkpoint-list')) return { ...ok, stdout: 'c1\nc2\n\n' };
    if (command.includes('dumpxml'))
      return {
        ...ok,
        stdout: `<domain>\n<name>vm</name><uuid>${uuid}</uuid><devices><disk type='file' device='disk'>
          <source file='/srv/vm.qcow2'/><target dev='vda'/></disk></devices>\n</domain>\n`,
      };
    if (command.startsWith('qemu-img info'))
      return { ...ok, stdout: '{"format-specific":{"data":{"bitmaps":[{"name":"c2"}]}}}' };
    return ok;
  };
  const must: Runner['must'] = async (argv, options) => (await run(argv, options)).stdout;
  const runner: Runner = { run, must, follow: () => Promise.reject(new Error('not here')) as never };
  return { tools: { runner, virsh: new Virsh(runner) }, asked };
}

it('keeps the checkpoints of backups when it takes a snapshot of a running VM', async () => {
  const { tools, asked } = libvirt(true);
  await changeSnapshots(tools, uuid, { what: 'take', name: 'a', description: '' });
  expect(asked.slice(1)).toEqual([`snapshot-create-as ${uuid} --name=a --atomic`]);
});

it('deletes them, the last one first, before a VM reverts to a snapshot, which would otherwise end the VM', async () => {
  const { tools, asked } = libvirt(true);
  await changeSnapshots(tools, uuid, { what: 'revert', name: 'a' });
  expect(
    asked.filter((command) => !/list/.test(command)).map((command) => command.replace(`${uuid} `, '')),
  ).toEqual([
    'snapshot-info --snapshotname=a',
    'checkpoint-delete --checkpointname=c2',
    'checkpoint-delete --checkpointname=c1',
    'snapshot-revert --snapshotname=a',
  ]);
});

it('does not revert if a checkpoint cannot be deleted, or if there is no such snapshot', async () => {
  for (const refuses of ['checkpoint-delete', 'snapshot-info']) {
    const { tools, asked } = libvirt(true, refuses);
    await expect(changeSnapshots(tools, uuid, { what: 'revert', name: 'a' })).rejects.toBeInstanceOf(
      MinimeError,
    );
    expect(asked.join()).not.toContain('snapshot-revert');
  }
});

it('removes the bitmaps from the disks of a VM that is off, which libvirt does not do', async () => {
  const { tools, asked } = libvirt(false);
  await changeSnapshots(tools, uuid, { what: 'take', name: 'a', description: 'b' });
  expect(asked).toContain('qemu-img bitmap --remove /srv/vm.qcow2 c2');
  expect(asked.at(-1)).toBe(`snapshot-create-as ${uuid} --name=a --description=b --atomic`);
});

it('finds no bitmaps in images of other formats', () => expect(bitmapsIn('{"format":"raw"}')).toEqual([]));
