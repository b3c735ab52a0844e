import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../../scripts/build/targets.ts';
import { disposableFiles, storedFormats } from '../../../src/contract/stored/formats.ts';
import { libvirtFiles } from '../../../src/host/backup/sources/libvirt/definition.ts';
import { vmwareFiles } from '../../../src/host/backup/sources/vmware/vmFiles.ts';
import { siteFiles } from '../../../src/host/backup/targets/repository/points/siteFiles.ts';
import { notes } from '../../../src/host/backup/targets/repository/repository.ts';
import { allFormats, formatOf } from './paths.ts';
import { withoutFormat, writers, writtenByScripts } from './writers.ts';

/* These tests tie the list of stored formats to the code. `embedded.slow.test.ts` checks it on a running site. */

const sources = ['src', 'electron', 'resources/host']
  .flatMap((top) => readdirSync(join(root, top), { recursive: true, withFileTypes: true }))
  .filter((entry) => entry.isFile())
  .map(({ parentPath, name }) => relative(root, join(parentPath, name)))
  .filter((path) => !/\.test\.|\.md$|\/(testing|fixtures)\/|^src\/(ui|embedded)\//.test(path))
  .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));

const writingCalls = [
  /\b((write|append|copy)File(Sync)?|createWriteStream|replaceFile|openJsonFile)(<.*>)?\(/g,
  /\bwrite(Atomically|Stored|Signed|JsonNote|PrivateFile|AndFlush)(<.*>)?\(/g,
  /\b(createDocument(In)?|store\s*\.put|new (SharedDocument|Revisions|Records))(<.*>)?\(/g,
  /\bopen(Sync)?\([^;\n]*('[wa]x?\+?'|O_CREAT)/g,
  // These are private helpers that get the name of a file.
  /\b(open|write)\(\s*['`][^'`]+\.\w+['`]|#write\(disk, |\boverwrite\(join/g,
];

const list = 'src/contract/stored/formats.ts';

test('each call that writes a file or a document is accounted for', () => {
  const found = sources
    .filter(({ path }) => path.endsWith('.ts'))
    .map(({ path, text }) => [path, writingCalls.flatMap((call) => text.match(call) ?? []).length] as const)
    .filter(([, calls]) => calls > 0);
  const entered = Object.entries(writers).map(([path, [calls]]) => [path, calls]);
  expect(Object.fromEntries(found), `Enter the call in writers.ts, and what it stores in ${list}`).toEqual(
    Object.fromEntries(entered),
  );
});

test('the writers name all stored formats, and no others', () => {
  const named = Object.values(writers).flatMap(([, ...formats]) =>
    formats.length > 0 ? formats : 'nothing',
  );
  expect(new Set([...named, ...writtenByScripts]), `writers.ts and ${list} must agree`).toEqual(
    new Set([...allFormats, ...withoutFormat]),
  );
});

// Deployment and the scripts on hosts write through calls that the first test cannot tell apart.
test('each name that the code uses in the folders of a host is in the list', () => {
  const listed = [...Object.values(storedFormats), ...disposableFiles].filter((path) =>
    /^\{?(etc|state)/.test(path),
  );
  const places = ['quorum', 'backup', 'documents'];
  const known = new Set([...places, ...listed.flatMap((path) => path.split(/[/{},*]/))]);
  const inFolder =
    /(?:\/(?:etc|var\/lib)\/minime\/|[pP]aths\.(?:state|config|history)(?:\}\/|, ['`]))([\w.-]*[\w-])/g;
  const unknown = sources.flatMap(({ path, text }) =>
    [...text.matchAll(inFolder)].flatMap(([, name = '']) => (known.has(name) ? [] : `${name} in ${path}`)),
  );
  expect(unknown, `Enter these in ${list}`).toEqual([]);
});

// One call writes all of these.
test('each file of a restore point is in the list', () => {
  const tables = [{ ...libvirtFiles, tpm: `${libvirtFiles.tpm}/state` }, siteFiles, vmwareFiles, notes];
  const names = tables
    .flatMap((table) => Object.values<string | ((disk: string) => string)>(table))
    .map((name) => (typeof name === 'string' ? name : name('sda')));
  expect(
    names.filter((name) => formatOf(`repository/vm/point/${name}`) === undefined),
    `Enter these in ${list}`,
  ).toEqual([]);
});
