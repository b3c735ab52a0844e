import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { FolderStore } from '../../../backup/targets/vault/stores/folderStore.ts';
import { FakeHost } from '../../../testing/fakeHost.ts';
import { watch } from './vaultWatch.ts';

async function watched(address: string, json = false): Promise<string> {
  const output = new PassThrough();
  const input = Readable.from(['{"accessKey": "test", "secretKey": "test"}']);
  const { host } = new FakeHost(tmpdir());
  const context = { host, terminal: { input, output, error: output }, finish: () => void output.end() };
  await watch(context, address, { hours: 54, days: 7, timeout: 50, json });
  return await text(output);
}

it('lets the error of a server begin neither performance data nor another line', async () => {
  const server = createServer((_request, response) =>
    response
      .writeHead(403)
      .end('<Error><Code>AccessDenied</Code><Message>No | vms=9\nVAULT OK</Message></Error>'),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket`;
  expect(await watched(address)).toMatch(/^VAULT UNKNOWN - [^|\n]*No \/ vms=9[^|\n]*\n$/);
  expect(await watched(address, true)).toContain('No | vms=9');
});

it('does the same for a name in the first line and in the details', async () => {
  const folder = await mkdtemp(`${tmpdir()}/minime-a|b=1\nc-`);
  onTestFinished(() => rm(folder, { recursive: true }));
  await new FolderStore(folder, Date).make();
  expect(await watched(folder)).toMatch(/^VAULT CRITICAL - ([^|\n]*minime-a\/b=1 c-[^|\n]*\n){2}$/);
});
