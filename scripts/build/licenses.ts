import { readdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';

export interface Package {
  name: string;
  version: string;
}

/** The name of the file beside each bundle that lists its packages. `npm run audit` reads it. */
export const PACKAGE_LIST = 'packages.json';

/** The folders of the packages that these modules of a bundle belong to. */
export function packageFolders(root: string, modules: readonly string[]): string[] {
  const folders = modules
    // Vite begins the name of a module that it has generated with a zero byte.
    .filter((id) => !id.startsWith('\0'))
    .flatMap((id) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id.replaceAll('\\', '/'))?.[0] ?? [])
    .map((folder) => resolve(root, folder));
  return [...new Set(folders)].sort();
}

const manifestIn = async (folder: string): Promise<Package & { license?: string }> =>
  JSON.parse(await readFile(join(folder, 'package.json'), 'utf8')) as Package;

export async function packagesIn(folders: readonly string[]): Promise<Package[]> {
  return (await Promise.all(folders.map(manifestIn))).map(({ name, version }) => ({ name, version }));
}

/** The licenses of the packages in these folders. Most require that copies include them. */
export async function licensesOf(folders: readonly string[]): Promise<string> {
  return ['# Licenses of the bundled packages\n', ...(await Promise.all(folders.map(section)))].join('\n');
}

/** What packages have compiled in, and do not name. */
const compiledIn: Record<string, string> = {
  '@bokuweb/zstd-wasm':
    'It contains Zstandard, copyright Meta Platforms, Inc. and affiliates, under the BSD 3-Clause License: https://github.com/facebook/zstd/blob/dev/LICENSE',
};

async function section(folder: string): Promise<string> {
  const read = (name: string): Promise<string> => readFile(join(folder, name), 'utf8');
  const { name, version, license } = await manifestIn(folder);
  const files = (await readdir(folder)).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file));
  const texts = files.length > 0 ? await Promise.all(files.map(read)) : [license ?? 'It names no license.'];
  return `## ${name} ${version}\n\n${[...texts, compiledIn[name] ?? ''].join('\n').trim()}\n`;
}
