import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { type ErrorInfo, MinimeError } from '../../../../contract/errors.ts';
import type { Runner } from '../../../ports/runner.ts';
import { signsOfLife } from './signsOfLife.ts';

async function signs(greeting: string, pingFails: ErrorInfo['kind']) {
  const server = createServer((socket) => socket.on('error', () => undefined).end(greeting));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const run: Runner['run'] = () => Promise.reject(new MinimeError({ kind: pingFails, message: 'No ping.' }));
  const address = { name: 'e1', address: '127.0.0.1', sshPort: port, apiPort: port, hostKey: '' };
  return await signsOfLife({ run } as Runner, address);
}

test('a host is not silent because ping is missing', async () => {
  await expect(signs('', 'unsupported')).rejects.toThrow('No ping.');
  expect(await signs('SSH-2.0-x\r\n', 'unsupported')).toEqual({ ssh: true, ping: false });
  expect(await signs('', 'timeout')).toEqual({ ssh: false, ping: false });
});
