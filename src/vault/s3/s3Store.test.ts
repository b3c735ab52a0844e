import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../host/ports/clock.ts';
import { S3Store } from './s3Store.ts';

/** Faults that no real server makes on request. The last answer is repeated. */
async function storeWith(answers, signal?: AbortSignal) {
  const bodies: string[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => (answers[bodies.push(String(body)) - 1] ?? answers.at(-1))(response));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const bucket = {
    address: `http://127.0.0.1:${server.address().port}/b`,
    region: 'r',
    accessKey: 'dummy-key',
    secretKey: 's',
  };
  return {
    bucket,
    bodies,
    store: new S3Store(bucket, { ...systemClock, sleep: async () => undefined }, signal),
  };
}

const refusal =
  (status, code, message = '') =>
  (response) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
const object = { key: 'a', version: '1' };

test('throttling, errors and dropped connections are outlasted', async () => {
  const faults = [
    refusal(503, 'SlowDown'),
    refusal(500, 'InternalError'),
    refusal(429, ''),
    (response) => response.destroy(),
  ];
  const { store, bodies } = await storeWith([
    ...faults,
    (response) => response.setHeader('x-amz-version-id', '1').end(),
  ]);
  expect(await store.put('a', [Buffer.from('da'), Buffer.from('ta')])).toEqual(object);
  expect(bodies).toEqual(Array.from({ length: 5 }, () => 'data'));
});

test('an answer that breaks off is asked for again, and is no damage', async () => {
  const half = (response) =>
    response.writeHead(206, { 'content-length': 4 }).write('da', () => response.destroy());
  const { store } = await storeWith([half, (response) => response.end('data')]);
  expect(String(await store.get(object, 0, 4))).toBe('data');
});

test.each([
  [refusal(503, 'SlowDown'), 'unreachable', 'overloaded'],
  [refusal(403, 'QuotaExceeded'), 'storage', 'is full'],
  [refusal(403, 'AccessDenied', 'Cannot upload files, storage cap exceeded.'), 'storage', 'is full'],
  [refusal(301, 'PermanentRedirect'), 'invalid-input', 'another region'],
  [refusal(400, 'AuthorizationHeaderMalformed'), 'invalid-input', 'another region'],
  [refusal(418, 'Teapot'), 'tool-failed', 'does not know'],
  [(response) => response.end(Buffer.alloc(9 * 2 ** 20)), 'tool-failed', 'far more'],
])('a lasting fault gets its cause and a remedy: %#', async (answer, kind, what) => {
  const { store } = await storeWith([answer]);
  await expect(store.put('a', [])).rejects.toMatchObject({
    info: { kind, message: expect.stringContaining(what), remedy: expect.any(String) },
  });
});

test.each([
  '<html>Log in</html>',
  '<ListVersionsResult><IsTruncated>true</IsTruncated></ListVersionsResult>',
])('this is not taken for an empty bucket: %s', async (page) => {
  const { store } = await storeWith([(response) => response.end(page)]);
  await expect(store.list('').next()).rejects.toThrow('does not know');
});

test('a store from the future sets no dates', async () => {
  const { store } = await storeWith([
    (response) => response.setHeader('date', 'Fri, 01 Jan 2100 00:00:00 GMT').end(),
  ]);
  await expect(store.now()).rejects.toThrow('another time');
});

test('a request that hangs can be cancelled', async () => {
  const stop = new AbortController();
  const { store } = await storeWith([() => stop.abort(new Error('cancelled'))], stop.signal);
  await expect(store.put('a', [])).rejects.toThrow('cancelled');
});

test('a proxy gets its login and the name of the server, and its refusal is named', async () => {
  const { bucket } = await storeWith([(response) => response.end('data')]);
  const proxy = createServer().listen(0, '127.0.0.1');
  proxy.on('connect', ({ url, headers }, socket) => {
    if (url !== 's3.invalid:80' || headers['proxy-authorization'] !== `Basic ${btoa('anna:p@ss')}`)
      return void socket.end('HTTP/1.1 407 No\r\n\r\n');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, connect(Number(new URL(bucket.address).port), '127.0.0.1'), socket, () => undefined);
  });
  await once(proxy, 'listening');
  onTestFinished(() => void proxy.close());
  const read = (login) =>
    new S3Store(
      {
        ...bucket,
        address: 'http://s3.invalid/b',
        proxy: `http://${login}127.0.0.1:${proxy.address().port}`,
      },
      systemClock,
    ).get(object, 0, 4);
  expect(String(await read('anna:p%40ss@'))).toBe('data');
  await expect(read('')).rejects.toMatchObject({ info: { remedy: expect.stringContaining('login') } });
});
