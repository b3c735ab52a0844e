import { randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { expect, it, onTestFinished, vi } from 'vitest';
import { blockBytes, hashBytes } from '../blocks.ts';
import { entryBytes } from './fingerprints.ts';
import { scan } from './scan.ts';
import { Threads } from './threads.ts';

const spans = [0, 2, 4].map((at) => ({ at, length: 1, position: at }));

function started(code: string) {
  const threads = new Threads(code);
  threads.expect(1000);
  return threads;
}

it('a thread finds what the main thread would, and reports the error of a write', async () => {
  const entryPoints = [join(import.meta.dirname, 'thread.ts')];
  const threads = started(
    buildSync({ entryPoints, bundle: true, platform: 'node', write: false }).outputFiles[0].text,
  );
  const full = await open('/dev/full', 'w');
  await threads.withBuffer(2 * blockBytes + 512, async (data) => {
    // Only a thread can write to a bare number.
    const write = () => threads.write({ fd: full.fd }, data, spans).catch((error) => error.code);
    await expect.poll(write).toBe('ENOSPC');
    randomBytes(data.length).copy(data);
    const known = {
      hashes: randomBytes(3 * hashBytes),
      cache: { seed: randomBytes(32), entries: Buffer.alloc(3 * entryBytes) },
    };
    expect(await threads.scan(data, known)).toEqual(scan(data, known));
  });
  await full.close();
});

it('the death of a thread fails its job, with the cause', async () => {
  const threads = started(
    `require('node:worker_threads').parentPort.on('message', () => { throw new Error('no memory'); })`,
  );
  const outcome = () => threads.scan(Buffer.alloc(512), undefined).catch((error) => error.info);
  await expect.poll(outcome).toMatchObject({ kind: 'tool-failed', cause: 'Error: no memory' });
});

it('a host at its limit of tasks does the work without threads', async () => {
  const refusal = vi.fn<() => void>(function refuse() {
    throw Object.assign(new Error('EAGAIN'), { code: 'ERR_WORKER_INIT_FAILED' });
  });
  vi.resetModules().doMock('node:worker_threads', () => ({ Worker: refusal }));
  onTestFinished(() => vi.doUnmock('node:worker_threads'));
  const threads = new (await import('./threads.ts')).Threads('');
  threads.expect(1000);
  expect(refusal).toHaveBeenCalledOnce();
  const data = randomBytes(512);
  expect(await threads.scan(data, undefined)).toEqual(scan(data, undefined));
});
