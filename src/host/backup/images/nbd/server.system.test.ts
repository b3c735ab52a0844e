import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runner } from '../../testing/sampleRepository.ts';
import { NbdClient } from './client.ts';
import { serveDisk } from './server.ts';

const content = randomBytes(5 * 2 ** 20 + 512);

describe('a disk served over NBD', () => {
  let shown: Awaited<ReturnType<typeof serveDisk>>;
  let isOpen: boolean;
  let reasons: unknown[];
  beforeEach(async () => {
    isOpen = true;
    reasons = [];
    const disk = {
      size: content.length,
      read: async (offset: number, length: number) => {
        if (offset === 4096 && length === 512) throw new Error('a bad sector');
        return content.subarray(offset, offset + length);
      },
      close: async () => {
        isOpen = false;
      },
    };
    shown = await serveDisk(disk, (error) => reasons.push(error));
  });
  afterEach(() => shown.close());

  it('can be read into memory that threads share, as each backup on a host does', async () => {
    const client = await NbdClient.open({ socket: shown.socket, name: '', what: 'the disk' });
    const into = Buffer.from(new SharedArrayBuffer(3 * 2 ** 20));
    await client.read(512, into.length, into);
    expect(into.equals(content.subarray(512, 512 + into.length))).toBe(true);
    await client.close();
  });

  it('can be read by several clients at once, but not written', async () => {
    const from = { socket: shown.socket, name: '', what: 'the disk' };
    const clients = await Promise.all([NbdClient.open(from), NbdClient.open(from)]);
    for (const client of clients) {
      expect(client.size).toBe(content.length);
      const [one, other] = await Promise.all([client.read(512, 3 * 2 ** 20), client.read(0, 512)]);
      expect(one.equals(content.subarray(512, 512 + 3 * 2 ** 20))).toBe(true);
      expect(other.equals(content.subarray(0, 512))).toBe(true);
      await expect(client.read(4096, 512)).rejects.toMatchObject({ kind: 'storage' });
      await expect(client.read(content.length, 512)).rejects.toMatchObject({ kind: 'storage' });
    }
    expect(reasons).toEqual([new Error('a bad sector'), new Error('a bad sector')]);
    await expect(clients[0]?.write(0, Buffer.alloc(512))).rejects.toMatchObject({ kind: 'unreachable' });
    await clients[1]?.close();
    await shown.close();
    expect([isOpen, existsSync(shown.socket)]).toEqual([false, false]);
  });

  it('reads correctly in QEMU', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'minime-nbd-test-'));
    try {
      const copy = join(folder, 'copy.raw');
      const source = `nbd+unix:///?socket=${shown.socket}`;
      await runner.must(['qemu-img', 'convert', '-f', 'raw', '-O', 'raw', source, copy]);
      expect((await readFile(copy)).equals(content)).toBe(true);
    } finally {
      await rm(folder, { recursive: true });
    }
  });
});
