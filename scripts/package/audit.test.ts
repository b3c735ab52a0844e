import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { PACKAGE_LIST, packageFolders } from '../build/licenses.ts';
import { targets } from '../build/targets.ts';
import { listen } from '../start/testing/downloads.ts';
import { audit, shippedPackages } from './audit.ts';

const shipped = [
  { name: 'ssh2', version: '2.0.0' },
  { name: '@noble/hashes', version: '2.5.1' },
  { name: '@noble/hashes', version: '1.8.0' },
];

function makeFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'minime-audit-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Audits with the real npm, against a registry that gives this answer. */
async function auditWith(status: number, advisories: object) {
  const asked: unknown[] = [];
  const registry = createServer((request, answer) => {
    if (request.url !== '/-/npm/v1/security/advisories/bulk') return void answer.writeHead(404).end('{}');
    void buffer(request).then((body) => {
      asked.push(JSON.parse(gunzipSync(body).toString()));
      answer.writeHead(status).end(JSON.stringify(advisories));
    });
  });
  const home = makeFolder();
  const result = await audit(shipped, {
    PATH: process.env.PATH,
    npm_config_registry: `http://${await listen(registry)}`,
    npm_config_userconfig: join(home, 'user'),
    npm_config_globalconfig: join(home, 'global'),
    npm_config_cache: home,
    // Neither setting may keep npm from asking.
    npm_config_audit: 'false',
    npm_config_offline: 'true',
  });
  return { ...result, asked };
}

test('the registry is asked about exactly the given packages, in each of their versions', async () => {
  const { exitCode, asked } = await auditWith(200, {});
  expect(asked).toEqual([{ ssh2: ['2.0.0'], '@noble/hashes': ['2.5.1', '1.8.0'] }]);
  expect(exitCode).toBe(0);
});

test('a known vulnerability fails the audit, which names it', async () => {
  const advisory = {
    id: 1,
    title: 'Wrong digests',
    severity: 'low',
    vulnerable_versions: '<2',
    url: 'about:1',
  };
  const { exitCode, report } = await auditWith(200, { '@noble/hashes': [advisory] });
  expect(report).toMatch(/@noble\/hashes.*Wrong digests/s);
  expect(exitCode).toBe(1);
});

test('a registry that cannot audit fails the audit', async () => {
  expect(await auditWith(404, {})).toMatchObject({ exitCode: 1, asked: [expect.anything()] });
});

test('the packages of all bundles are shipped, with Electron and the keyring, but no others', async () => {
  const root = makeFolder();
  const put = (path: string, value: object) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), JSON.stringify(value));
  };
  const version = '1.0.0';
  for (const { name } of targets)
    put(
      `out/${name}/${PACKAGE_LIST}`,
      [name, 'zod'].map((each) => ({ name: each, version })),
    );
  for (const name of ['electron', '@napi-rs/keyring', 'vitest'])
    put(`node_modules/${name}/package.json`, { name, version });
  expect((await shippedPackages(root)).map(({ name }) => name).toSorted()).toEqual(
    [...targets.map(({ name }) => name), 'zod', 'electron', '@napi-rs/keyring'].toSorted(),
  );
});

test('a module belongs to its innermost package, as esbuild or Vite names it', () => {
  const root = tmpdir();
  const modules = [
    'src/main.ts',
    'node_modules/a/node_modules/@b/c/index.js',
    `${join(root, 'node_modules/d/style.css')}?inline`,
    `\0${join(root, 'node_modules/d/index.js')}?commonjs`,
  ];
  expect(packageFolders(root, modules)).toEqual([
    join(root, 'node_modules/a/node_modules/@b/c'),
    join(root, 'node_modules/d'),
  ]);
});
