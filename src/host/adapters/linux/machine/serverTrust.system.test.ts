import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { webhooks } from './webhooks.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-trust-'));
const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
const openssl = (words: string) =>
  execFileSync('openssl', words.trim().split(/ +/), { cwd: folder, stdio: 'ignore' });
const by = (ca: string): string => `-CA ${ca}.pem -CAkey ${ca}.key`;

beforeAll(() => {
  const leaf = '-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE';
  const all = {
    root: '',
    issuing: by('root'),
    server: `${by('root')} ${leaf}`,
    renewed: `${by('root')} ${leaf}`,
    issued: `${by('issuing')} ${leaf}`,
    misnamed: by('root'),
    selfSigned: '',
  };
  for (const [name, more] of Object.entries(all))
    openssl(
      `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key -out ${name}.pem -subj /CN=${name} ${more}`,
    );
});
afterAll(() => rmSync(folder, { recursive: true }));

async function serverWith(name: string): Promise<{ url: string; got: unknown[] }> {
  const got: unknown[] = [];
  const server = createServer(
    { key: read(`${name}.key`), cert: read(`${name}.pem`) },
    (request, response) => {
      got.push(request.method);
      response.end('OK');
    },
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}/token`, got };
}

it.each([
  ['server', 'server'],
  ['server', 'root'],
  ['issued', 'issuing'],
  ['misnamed', 'misnamed'],
  ['selfSigned', 'selfSigned'],
])('the certificate "%s" is trusted if "%s" is pasted, even in one line', async (shown, pasted) => {
  const { url, got } = await serverWith(shown);
  await webhooks('1').post(url, 'text', read(`${pasted}.pem`));
  await webhooks('1').ping(url, read(`${pasted}.pem`).replaceAll('\n', ' '));
  expect(got).toEqual(['POST', 'GET']);
});

it.each([
  ['selfSigned', undefined, 'Paste it'],
  ['renewed', 'server', 'paste the new one'],
  ['server', 'issuing', 'paste the new one'],
  ['misnamed', 'root', 'Use the name'],
])('a server with "%s" gets nothing if "%s" is pasted', async (shown, pasted, remedy) => {
  const { url, got } = await serverWith(shown);
  await expect(webhooks('1').post(url, 'text', pasted && read(`${pasted}.pem`))).rejects.toMatchObject({
    info: { remedy: expect.stringContaining(remedy) },
  });
  expect(got).toEqual([]);
});
