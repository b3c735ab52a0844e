import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The licenses of the packages that these files of a bundle belong to. Most require that copies include them. */
export async function licensesOf(root: string, files: readonly string[]): Promise<string> {
  const folders = new Set(
    files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []),
  );
  const sections = await Promise.all([...folders].sort().map((folder) => section(join(root, folder))));
  return ['# Licenses of the bundled packages\n', ...sections].join('\n');
}

/** What packages have compiled in, and do not name. */
const compiledIn: Record<string, string> = {
  '@bokuweb/zstd-wasm':
    'It contains Zstandard, copyright Meta Platforms, Inc. and affiliates, under the BSD 3-Clause License: https://github.com/facebook/zstd/blob/dev/LICENSE',
};

async function section(folder: string): Promise<string> {
  const read = (name: string): Promise<string> => readFile(join(folder, name), 'utf8');
  const { name, version, license } = JSON.parse(await read('package.json')) as {
    name: string;
    version: string;
    license?: string;
  };
  const files = (await readdir(folder)).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file));
  const texts = files.length > 0 ? await Promise.all(files.map(read)) : [license ?? 'It names no license.'];
  return `## ${name} ${version}\n\n${[...texts, compiledIn[name] ?? ''].join('\n').trim()}\n`;
}
