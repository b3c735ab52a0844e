import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { aloneEngine } from './aloneEngine.ts';

it('a single host creates each document once, and keeps all over a boot but those about its run record', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-alone-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [kept, run] = [join(folder, 'kept'), join(folder, 'run')];
  const engine = aloneEngine({ nodeName: 'n1' } as HostConfig, { kept, run });
  const made = await Promise.all(['mine', 'theirs'].map((text) => engine.createDocument('backups-1', text)));
  expect(made.filter(Boolean)).toHaveLength(1);
  await engine.createDocument('disk-n1.5', 'note');
  await engine.removeDocument('backups-1', 'another text');
  expect([...(await engine.documents(''))]).toEqual([
    ['backups-1', made[0] ? 'mine' : 'theirs'],
    ['disk-n1.5', 'note'],
  ]);
  expect(await readdir(kept)).toEqual(['backups-1']);
  await expect(engine.fence('n1', {})).rejects.toThrow('needs a cluster');
});
