import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DefinitionStore } from './store.ts';

it('has no definition of a VM that has moved away', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-store-'));
  const store = new DefinitionStore({ folder, home: 'n1', clusterId: 'c1', key: Buffer.alloc(32, 1) });
  const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
  const definition = {
    ...{ clusterId: 'c1', host: 'n1', uuid, name: 'web', savedAt: 1, hash: 'h' },
    ...{ memory: 1, vcpus: 1, autostart: true, content: { xml: '<domain/>', tpm: [] } },
  };
  await store.prepare();
  await store.write(definition);
  expect(await store.readIfThere(uuid)).toMatchObject({ state: 'good' });
  await store.remove(uuid);
  expect(await store.readIfThere(uuid)).toBeUndefined();
  await rm(folder, { recursive: true });
});
