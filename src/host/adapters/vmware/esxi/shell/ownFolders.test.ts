import { expect, it, vi } from 'vitest';
import { filesOf } from './files.ts';

it('only a folder of this installation is removed from a datastore', async () => {
  const run = vi.fn<(script: string) => Promise<unknown>>(async () => ({
    code: 0,
    stdout: Buffer.alloc(0),
    stderr: '',
  }));
  const files = filesOf(
    { name: 'e1', run } as never,
    { killGroup: async () => undefined } as never,
    'minime-ours-',
  );
  for (const path of [
    'shared/web',
    'shared/minime-theirs-1',
    'shared/minime-ours-1/../web',
    '../minime-ours-1',
  ])
    await expect(files.removeOwnFolder(`/vmfs/volumes/${path}`)).rejects.toThrow('does not remove it');
  await files.removeOwnFolder('/vmfs/volumes/shared/minime-ours-1');
  expect(run.mock.calls.map(([script]) => script)).toEqual([expect.stringMatching(/rm -rf .*minime-ours-1/)]);
});
