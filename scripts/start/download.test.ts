import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { downloadLimits, fetchRuntime } from './download.ts';
import { installerEnvironment, readNpmSettings } from './downloadSettings.ts';
import { archive, electronPackage, listen, proxyTo } from './testing/downloads.ts';

const half = (answer: ServerResponse, sent?: () => void) =>
  answer.writeHead(200, { 'content-length': archive.length }).write(archive.subarray(0, 2 ** 19 + 100), sent);

/** Electron's real installer, and a mirror that answers in this way. */
async function withMirror(respond: (answer: ServerResponse) => unknown = (answer) => answer.end(archive)) {
  const mirror = await listen(createServer((_, answer) => void respond(answer)));
  const electron = electronPackage(`http://${mirror}`);
  const lines: string[] = [];
  const download = (variables = {}, limits = {}, npmSettings = {}) =>
    fetchRuntime(
      electron.folder,
      installerEnvironment({ ...electron.variables, ...variables }, npmSettings),
      (line) => void lines.push(line),
      { ...downloadLimits, ...limits },
    );
  return { ...electron, mirror, lines, download };
}

test('the download shows how far it is while it runs', async () => {
  const { download, lines, runtime } = await withMirror(async (answer) => {
    half(answer);
    await vi.waitUntil(() => lines.includes('Downloaded 0.5 of 1.0 MiB (50%).'), 30_000);
    answer.end(archive.subarray(2 ** 19 + 100));
  });
  expect(await download({}, { line: 0 })).toEqual({ runtime });
  expect(lines[0]).toContain("Downloading Electron's runtime");
  expect(lines.at(-1)).toBe('Downloaded 1.0 MiB. Checking and unpacking it.');
});

test('the download takes the proxy of the variables, with its login', async () => {
  const { download, mirror, runtime } = await withMirror();
  const proxy = await proxyTo(mirror);
  expect(await download({ HTTPS_PROXY: `anna:secret@${proxy.address}` })).toEqual({ runtime });
  expect(proxy.logins).toEqual(['anna:secret']);
});

test("the download takes the proxy of npm's settings, although npm has not started it", async () => {
  const { download, mirror, runtime, home } = await withMirror();
  const proxy = await proxyTo(mirror);
  writeFileSync(join(home, 'npmrc'), `proxy=http://${proxy.address}\n`);
  const settings = readNpmSettings(home, {
    PATH: process.env.PATH,
    npm_config_userconfig: join(home, 'npmrc'),
    npm_config_globalconfig: join(home, 'none'),
    npm_config_cache: join(home, 'npm'),
  });
  expect(await download({}, {}, settings)).toEqual({ runtime });
  expect(proxy.logins).toHaveLength(1);
});

test('the download goes past the proxy to a server that is exempt', async () => {
  const { download, mirror, runtime } = await withMirror();
  const proxy = await proxyTo(mirror);
  expect(await download({ https_proxy: proxy.address }, {}, { noproxy: ['127.0.0.1'] })).toEqual({ runtime });
  expect(proxy.logins).toEqual([]);
});

test.each([
  ['never answers', () => undefined],
  ['stops in the middle', half],
])('a server that %s is given up, and nothing is left behind', async (_, respond) => {
  const { download, home } = await withMirror(respond);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, home);
  expect(await download({ TMPDIR: home }, { silence: 300 })).toEqual({
    failure: 'the server sent nothing for 0.3 s',
  });
  expect(readdirSync(home).toSorted()).toEqual(['electron', 'node_modules']);
});

test('a download that trickles is given up too', async () => {
  const { download } = await withMirror((answer) => {
    const drip = setInterval(() => answer.write('x'), 20);
    answer.on('close', () => clearInterval(drip));
  });
  expect(await download({}, { whole: 800 })).toEqual({ failure: 'the download did not finish within 0.8 s' });
});

test.each<[string, (answer: ServerResponse) => unknown, RegExp]>([
  [
    'hangs up at once',
    (answer) => answer.destroy(),
    /^127\.0\.0\.1:\d+ cannot be reached \(.*(closed|RESET)/,
  ],
  ['hangs up later', (answer) => half(answer, () => answer.socket?.end()), /^the connection broke/],
  ['lacks the file', (answer) => answer.writeHead(404).end(), /404 .* for http:\/\/127/],
  ['has another file', (answer) => answer.end('other'), /checksum/],
])('if the server %s, the reason is given', async (_, respond, reason) => {
  const { download, runtime } = await withMirror(respond);
  expect(await download()).toEqual({ failure: expect.stringMatching(reason) });
  expect(existsSync(runtime)).toBe(false);
});

test.each([
  ['fails', "console.error('no route to host\\n    at stack'); process.exit(1)", 'no route to host'],
  ['throws', "throw new Error('Invalid URL: http://anna:secret@proxy')", 'Invalid URL: http://proxy'],
  ['says nothing', 'process.exit(3)', 'its installer ended with exit code 3'],
  ['installs nothing', '', 'its installer ended with exit code 0'],
])('if the installer %s, the reason is given', async (_, code, failure) => {
  const { download, folder } = await withMirror();
  writeFileSync(join(folder, 'install.js'), code);
  expect(await download()).toEqual({ failure });
});
