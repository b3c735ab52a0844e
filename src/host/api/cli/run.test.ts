import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { runVmcl } from './run.ts';

it('speaks of clusters in the help of a member, and not in that of a single host', async () => {
  const folder = await mkdtemp(`${tmpdir()}/minime-help-`);
  onTestFinished(() => rm(folder, { recursive: true }));
  const fake = new FakeHost(folder);
  const help = async () => {
    const output = new PassThrough();
    await runVmcl(
      fake.host,
      ['--help'],
      { input: Readable.from([]), output, error: output },
      () => undefined,
    );
    return await text(output.end());
  };
  const ofClusters = /cluster|quorum|fail.?over/i;
  expect(await help()).toMatch(ofClusters);
  fake.config = { ...fake.config, fencing: { method: 'none' } };
  expect(await help()).not.toMatch(ofClusters);
  expect(await help()).toMatch(/^ {2}policy /m);
});
