import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fetchRuntime } from './download.ts';
import { installerEnvironment } from './downloadSettings.ts';
import { archive, electronPackage, listen, proxyTo } from './testing/downloads.ts';

test("a download over TLS passes the proxy, and trusts the authority in npm's cafile", async () => {
  const server = createServer((_, answer) => void answer.end(archive));
  const mirror = await listen(server);
  const proxy = await proxyTo(mirror);
  const { home, folder, variables, runtime } = electronPackage(`https://${mirror}`);
  const words =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=mirror';
  execFileSync('openssl', [...words.split(' '), '-addext', 'subjectAltName=IP:127.0.0.1'], {
    cwd: home,
    stdio: 'ignore',
  });
  server.setSecureContext({ key: readFileSync(join(home, 'key')), cert: readFileSync(join(home, 'cert')) });
  const download = (settings: object) =>
    fetchRuntime(
      folder,
      installerEnvironment(variables, { 'https-proxy': `http://${proxy.address}`, ...settings }),
      () => undefined,
    );

  expect(await download({})).toEqual({ failure: expect.stringContaining('self-signed certificate') });
  expect(await download({ cafile: join(home, 'cert') })).toEqual({ runtime });
  expect(proxy.logins).toHaveLength(2);
});
