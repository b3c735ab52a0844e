import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { MiB } from '../../../../src/util/units.ts';
import { type NodeArchive, pinnedNode, readNodeArchives } from './archives.ts';
import { loadArchive } from './loadArchive.ts';

const content = Buffer.alloc(2 * MiB, 'node');
const sha256 = createHash('sha256').update(content).digest('hex');
const { signal } = new AbortController();
const ignore = (): void => undefined;

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-node-'));
  return () => rm(folder, { recursive: true });
});

async function servedBy(answer: (response: ServerResponse) => unknown): Promise<NodeArchive> {
  const server = createServer((_, response) => void answer(response)).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return { version: '24.0.0', sha256, name: 'node', file: join(folder, 'node.tar.gz'), url };
}

it('downloads once for all hosts, and reports progress', async () => {
  let requests = 0;
  const archive = await servedBy((response) => ++requests && response.end(content));
  const lines: string[] = [];
  const all = await Promise.all([1, 2].map(() => loadArchive(archive, signal, (line) => lines.push(line))));
  expect(all.map((bytes) => bytes.equals(content))).toEqual([true, true]);
  expect(requests).toBe(1);
  expect(lines).toEqual(['Downloading: 1 of 2 MiB', 'Downloading: 2 of 2 MiB']);
});

it.each<[string, (response: ServerResponse) => unknown]>([
  ['other content', (response) => response.end('Please log in.')],
  ['an error', (response) => response.writeHead(404).end()],
  ['a broken connection', (response) => response.write('no', () => response.destroy())],
])('keeps nothing after %s, and says where to put the file', async (_, answer) => {
  const archive = await servedBy(answer);
  await expect(loadArchive(archive, signal, ignore)).rejects.toMatchObject({
    info: { remedy: expect.stringContaining(archive.file) },
  });
  expect(await readdir(folder)).toEqual([]);
});

it('a download can be cancelled, and a file that is given instead is checked too', async () => {
  const archive = await servedBy((response) => response.write('no'));
  const admin = new AbortController();
  await expect(loadArchive(archive, admin.signal, () => admin.abort())).rejects.toMatchObject({
    kind: 'cancelled',
  });
  await writeFile(archive.file, content.subarray(1));
  await expect(loadArchive(archive, signal, ignore)).rejects.toThrow('does not match');
});

it.each([
  ['99.1.0', true, sha256],
  ['99.1.0', false, pinnedNode.x64],
  ['16.20.2', true, pinnedNode.x64],
  [pinnedNode.version, true, pinnedNode.x64],
])('with a file of version %s (listed: %s), expects the checksum %s', async (version, isListed, expected) => {
  const name = `node-v${version}-linux-x64.tar.gz`;
  await writeFile(join(folder, name), '');
  const sums = [name, name.replace('x64', 'arm64')].map((one) => `${sha256}  ${one}\r\n`);
  if (isListed) await writeFile(join(folder, 'SHASUMS256.txt'), sums.join(''));
  expect(await readNodeArchives(folder)).toMatchObject({
    x64: { sha256: expected },
    arm64: { sha256: pinnedNode.arm64 },
  });
});
