import { expect, it } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Runner } from '../../../ports/runner.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { libvirtSource } from './libvirtSource.ts';

it('a backup does not touch a VM that is being migrated', async () => {
  const { host } = new FakeHost('/nowhere');
  const uuid = '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e';
  // The migration holds this lock until it has ended.
  host.exclusively = async (what, work) => {
    if (what !== `snapshots-${uuid}`) return await work();
    throw new MinimeError({ kind: 'busy', message: 'Another process keeps it locked.' });
  };
  const never = () => Promise.reject(new Error('libvirt was asked'));
  const runner = { run: never, must: never } as unknown as Runner;
  const vm = { uuid, name: 'web', state: 'running', isBeingRestored: false } as const;
  const options = { repositoryId: 'x', last: null, tracked: new Map(), freeze: true, excluded: [] };
  await expect(
    libvirtSource(host, runner, { folder: '/', reserve: 0 }).snapshot(vm, options),
  ).rejects.toMatchObject({
    info: { kind: 'busy', message: expect.stringContaining('it is being migrated') as string },
  });
});
