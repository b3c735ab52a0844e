import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { notKeeper, readVmwareStatus, vmwareStatusName } from './vmwareStatus.ts';

const status = (title) => ({ problems: [{ id: 'vault-at-risk', severity: 'error', title }] });

it('reads what the file has now, whatever it had before', async () => {
  const run = await mkdtemp(join(tmpdir(), 'minime-status-'));
  onTestFinished(() => rm(run, { recursive: true }));
  const fake = new FakeHost(run).host;
  const host = { ...fake, paths: { ...fake.paths, run } };
  const file = join(run, vmwareStatusName);
  for (const content of [status('a'), status('b'), '{"pro', status('b'), undefined, status('b'), '']) {
    const isWhole = typeof content === 'object';
    await (content === undefined ? rm(file) : writeFile(file, isWhole ? JSON.stringify(content) : content));
    expect(await readVmwareStatus(host)).toEqual(isWhole ? content : notKeeper);
  }
});
