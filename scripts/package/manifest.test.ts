import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { root, targets } from '../build/targets.ts';

const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
  packages: Record<string, { integrity?: string; resolved?: string }>;
};
const locked = Object.entries(packages).filter(([path]) => path !== '');

test('every locked package has a checksum, and none names a registry', () => {
  expect(locked.length).toBeGreaterThan(0);
  expect(locked.filter(([, { integrity }]) => !integrity?.startsWith('sha512-'))).toEqual([]);
  expect(locked.filter(([, { resolved }]) => resolved !== undefined)).toEqual([]);
});

test('the package holds every build target', () => {
  expect(manifest.files).toEqual(expect.arrayContaining(targets.map(({ name }) => `out/${name}`)));
});

test('the keyring is the only dependency, since scripts/prepare.mjs and the Debian package copy no other', () => {
  expect(Object.keys(manifest.dependencies)).toEqual(['@napi-rs/keyring']);
});

test.each([
  ['8.17.0', false],
  ['18.20.4', false],
  ['24.19.0', false],
  ['26.0.0', true],
  ['100.1.0', true],
])('the command accepts Node %s: %s', (version, accepted) => {
  const script = `Object.defineProperty(process.versions, 'node', { value: '${version}' }); require('./bin/requireNode.cjs');`;
  const { status, stderr } = spawnSync(process.execPath, ['-e', script], { cwd: root, encoding: 'utf8' });
  expect(status).toBe(accepted ? 0 : 1);
  expect(stderr).toMatch(
    accepted ? /^$/ : `Minime needs Node 26 or newer, but ${process.execPath} is Node ${version}.`,
  );
});
