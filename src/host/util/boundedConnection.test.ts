import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import type { MessageConnection } from 'vscode-jsonrpc/node';
import { boundedConnection, type Codec } from './boundedConnection.ts';

const framed = (message: object): string => {
  const text = JSON.stringify({ jsonrpc: '2.0', ...message });
  return `Content-Length: ${Buffer.byteLength(text)}\r\n\r\n${text}`;
};

function connect(
  maximum: number,
  codec?: Codec,
): {
  input: PassThrough;
  closed: Promise<void>;
  connection: MessageConnection;
} {
  const input = new PassThrough();
  const connection = boundedConnection(input, new PassThrough(), { maximum, ...(codec && { codec }) });
  connection.onError(() => undefined);
  const closed = new Promise<void>((resolve) => connection.onClose(() => resolve()));
  connection.listen();
  return { input, closed, connection };
}

it('accepts any number of messages within the limit', async () => {
  const { input, connection } = connect(1000);
  let heard = 0;
  const all = new Promise<void>((resolve) => {
    connection.onNotification('note', () => {
      heard += 1;
      if (heard === 50) resolve();
    });
  });
  for (let count = 0; count < 50; count++) {
    input.write(framed({ method: 'note', params: ['x'.repeat(500)] }));
    await expect.poll(() => heard).toBe(count + 1);
  }
  await all;
  expect(input.destroyed).toBe(false);
});

it('closes if a message never ends', async () => {
  const { input, closed } = connect(1000);
  input.write('Content-Length: 999999999\r\n\r\n');
  for (let count = 0; count < 11; count++) input.write('x'.repeat(100));
  await closed;
  expect(input.destroyed).toBe(true);
});

it('closes if messages arrive faster than they are processed', async () => {
  const { input, closed } = connect(100_000);
  input.write(framed({ method: 'note' }).repeat(10_001));
  await closed;
  expect(input.destroyed).toBe(true);
});

it('closes if many small messages arrive between disk data faster than they are processed', async () => {
  const { input, connection } = connect(100_000, {
    encode: () => Buffer.of(),
    decode: (body) => JSON.parse(body.toString()),
    memoryFor: (length) => Buffer.alloc(length),
  });
  let heard = 0;
  connection.onNotification('note', () => void heard++);
  const some = framed({ method: 'note' }).repeat(1000);
  for (let count = 1; count <= 5; count++) {
    input.write(some);
    await expect.poll(() => heard).toBe(count * 1000);
  }
  expect(input.destroyed).toBe(false);
  for (let count = 0; count < 5; count++) input.write(some);
  await expect.poll(() => input.destroyed).toBe(true);
});

it('writes each message in one piece', async () => {
  const output = new PassThrough();
  const chunks: string[] = [];
  output.on('data', (chunk: Buffer) => chunks.push(chunk.toString()));
  const connection = boundedConnection(new PassThrough(), output);
  connection.listen();
  const params = { name: 'größe' };
  await connection.sendNotification('note', params);
  await connection.sendNotification('note', params);
  const message = framed({ method: 'note', params });
  expect(chunks).toEqual([message, message]);
});
