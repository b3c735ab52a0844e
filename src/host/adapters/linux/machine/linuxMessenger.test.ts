import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { WebhookBody } from '../../../../contract/cluster/notifications.ts';
import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Runner, RunOptions } from '../../../ports/runner.ts';
import { linuxMessenger } from './linuxMessenger.ts';

const ran: { argv: readonly string[]; input: string | undefined }[] = [];
const runner = {
  must: async (argv: readonly string[], options?: RunOptions) => {
    ran.push({ argv, input: options?.input });
    return '';
  },
} as Partial<Runner> as Runner;
const messenger = linuxMessenger(runner, '1.2.3');

const body: WebhookBody = {
  format: 1,
  text: 'n1 failed',
  kind: 'failover-begun',
  cluster: { id: 'c1', name: 'lab' },
  host: 'n2',
  at: 1,
};

let server: Server;
let base: string;
const calls: string[] = [];
const got: { path: string | undefined; type: string | undefined; body: unknown }[] = [];
beforeEach(async () => {
  got.length = 0;
  calls.length = 0;
  server = createServer((request, response) => {
    let text = '';
    request.on('data', (chunk: Buffer) => {
      text += chunk.toString();
    });
    request.on('end', () => {
      const type = request.headers['content-type'];
      got.push({ path: request.url, type, body: type === 'application/json' ? JSON.parse(text) : text });
      const { status, page, ...headers } = Object.fromEntries(new URL(request.url ?? '', base).searchParams);
      calls.push(`${request.method} ${request.headers['user-agent']}`);
      if (status !== undefined)
        response.writeHead(Number(status), headers).end(Buffer.from(page ?? '', 'hex'));
      else if (request.url === '/ping/get-only')
        response.writeHead(request.method === 'GET' ? 200 : 405).end();
      else if (request.url === '/moved') response.writeHead(302, { location: '/taken' }).end();
      else if (request.url === '/taken') response.writeHead(204).end();
      else if (request.url === '/check') response.end(request.method === 'GET' ? 'OK' : 'OK (not found)');
      else if (request.url === '/deleted-check') response.end('OK (not found)');
      // Never ends.
      else if (request.url === '/endless') response.writeHead(500).write('ü'.repeat(100_000));
      else response.writeHead(404).end(`no_service:\n\u001b[2J ${request.url}`);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(() => {
  server.closeAllConnections();
  return new Promise((resolve) => server.close(resolve));
});

describe('a webhook', () => {
  it('receives JSON', async () => {
    await messenger.post(`${base}/taken`, body);
    expect(got).toEqual([{ path: '/taken', type: 'application/json', body }]);
  });

  it('receives a string as plain text', async () => {
    await messenger.post(`${base}/taken`, 'größer');
    expect(got).toEqual([{ path: '/taken', type: 'text/plain; charset=utf-8', body: 'größer' }]);
  });

  it.each([
    ['refuses', '/secret-token', /404/],
    // The admin did not choose the target of the redirect.
    ['redirects', '/moved', /302/],
  ])('that %s is reported without its full address', async (_case, path, message) => {
    const error = toErrorInfo(
      await messenger.post(`${base}${path}`, body).catch((thrown: unknown) => thrown),
    );
    expect(error.message).toMatch(message);
    expect(JSON.stringify(error)).not.toContain(path);
    expect(got).toHaveLength(1);
  });

  it.each([
    ['/hooks/secret-token', String.raw`no_service: \u001b[2J …`],
    ['/endless', `${'ü'.repeat(150)}…`],
  ])('that is refused at %s shows the beginning of what the server says', async (path, reason) => {
    await expect(messenger.post(`${base}${path}`, body)).rejects.toMatchObject({
      info: { cause: `It answered: ${reason}` },
    });
  });

  it.each([
    ['429&retry-after=65', 'tool-failed', 65_000],
    [
      '503&date=Fri, 01 Jan 2027 10:00:00 GMT&retry-after=Fri, 01 Jan 2027 10:02:00 GMT',
      'tool-failed',
      120_000,
    ],
    ['502&retry-after=soon', 'tool-failed', undefined],
    ['408', 'tool-failed', undefined],
    ['400', 'invalid-input', undefined],
    ['401', 'auth-failed', undefined],
    ['404', 'not-found', undefined],
  ])('understands the answer %s', async (answer, kind, retryAfterMs) => {
    await expect(messenger.post(`${base}/?status=${answer}`, body)).rejects.toMatchObject({
      kind,
      hints: { retryAfterMs },
    });
  });

  it.each([
    [404, '404 page not found', true],
    [405, '<html><title>405 Not Allowed</title></html>', true],
    [302, '', true],
    [404, '{"message": "Unknown Webhook", "code": 10015}', false],
    [404, 'no_service', false],
    [410, '', false],
  ])('tells a proxy from the service: %i %s', async (status, page, mayPass) => {
    const url = `${base}/?status=${status}&page=${Buffer.from(page).toString('hex')}`;
    await expect(messenger.post(url, body)).rejects.toMatchObject({ hints: { mayPass } });
  });

  it('names the server that a redirect leads to', async () => {
    await expect(messenger.post(`${base}/?status=308&location=${base}/token`, body)).rejects.toMatchObject({
      info: { remedy: `It redirects to ${base}, and Minime follows no redirect. Enter the final address.` },
    });
  });

  it('names its sender as Discord asks', async () => {
    await messenger.post(`${base}/api/webhooks/1/token?status=200`, body);
    expect(calls).toEqual(['POST DiscordBot (Minime, 1.2.3)']);
  });

  it('is reported as unreachable if its server does not answer', async () => {
    await new Promise((resolve) => server.close(resolve));
    await expect(messenger.post(`${base}/secret-token`, body)).rejects.toMatchObject({
      info: { kind: 'unreachable', cause: 'ECONNREFUSED' },
    });
    await new Promise<void>((resolve) => server.listen(0, resolve));
  });
});

describe('a ping', () => {
  it.each([
    ['/ping/key/slug?status=200', ['POST']],
    ['/ping/get-only', ['POST', 'GET']],
    ['/api/push/token?status=200', ['GET']],
  ])('to %s uses %s', async (path, methods) => {
    await messenger.ping(base + path);
    expect(calls).toEqual(methods.map((method) => `${method} Minime/1.2.3`));
  });

  it('is a GET', async () => {
    await messenger.ping(`${base}/check`);
    expect(got).toEqual([{ path: '/check', type: undefined, body: '' }]);
  });

  it.each([
    ['/deleted-check', 'OK (not found)'],
    ['/api/push/secret-token', String.raw`no_service: \u001b[2J …`],
  ])('fails if the monitor does not know %s', async (path, reason) => {
    await expect(messenger.ping(`${base}${path}`)).rejects.toMatchObject({
      info: { cause: `It answered: ${reason}` },
    });
  });
});

describe('an e-mail', () => {
  it('is passed to sendmail, with addresses that cannot be mistaken for options', async () => {
    const subject = '[lab] größer';
    await messenger.mail({ to: ['a@b.net', 'c@d.net'], from: 'm@b.net', subject, text: 'Hello\n' });
    expect(ran[0]?.argv).toEqual(['sendmail', '-i', '-f', 'm@b.net', '--', 'a@b.net', 'c@d.net']);
    expect(ran[0]?.input?.split('\n')).toEqual([
      'From: m@b.net',
      'To: a@b.net, c@d.net',
      `Subject: =?UTF-8?B?${Buffer.from(subject).toString('base64')}?=`,
      'MIME-Version: 1.0',
      'Content-Type: text/plain; charset=utf-8',
      'Content-Transfer-Encoding: 8bit',
      'Auto-Submitted: auto-generated',
      '',
      'Hello',
      '',
    ]);
  });
});
