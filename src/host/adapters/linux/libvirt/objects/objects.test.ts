import { expect, it, vi } from 'vitest';
import { type Virsh } from '../virsh.ts';
import { LibvirtObjects } from './objects.ts';

it('records the networks and filters of a VM although a pool does not answer', async () => {
  const answers: Record<string, string> = {
    'net-dumpxml': '<network><name>lan</name></network>',
    'nwfilter-dumpxml': "<filter name='strict'/>",
    'pool-list': 'isos\nmore\n',
  };
  const run = ([command = '']: string[]) =>
    command in answers ? Promise.resolve(answers[command]) : Promise.reject(new Error('timed out'));
  const warn = vi.fn<(error: unknown) => void>();
  const used = await new LibvirtObjects({ run } as Virsh).usedBy(
    "<domain><devices><interface><source network='lan'/><filterref filter='strict'/></interface></devices></domain>",
    warn,
  );
  expect(used.map(({ name }) => name)).toEqual(['lan', 'strict']);
  expect(warn).toHaveBeenCalledOnce();
});
