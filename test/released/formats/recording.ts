import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import type { Listed } from '../../../src/vault/objectStore.ts';
import { isDisposable, listedPath } from './paths.ts';

/** The contents of files in Base64, by their paths as the list of stored formats writes them. */
export type Files = Record<string, string>;

/** What one host could see at one moment. */
export interface Moment {
  name: string;
  /** In Unix milliseconds. */
  at: number;
  files: Files;
  /** Embedded hosts have no files for their configuration and their key. */
  identity?: { config: object; key: string };
  /** The SHA-256 of each disk as the release itself restored it, by `VM-UUID/POINT/DISK`. */
  sums?: Record<string, string>;
  /** Only a bucket has `versions`. */
  vault?: { name: string; sheetKey: string; versions?: (Listed & { until: number; content: string })[] };
}

/** What a program stored and printed during one of the runs in `make/samples`. */
export interface Recording {
  moments: Moment[];
  /** The output of commands with `--json`. */
  outputs: Record<string, unknown>;
}

export const samplesFolder = join(import.meta.dirname, '../samples');

/** Moments share most of their files, and the large window stores these only once. */
export function saveRecording(name: string, recording: Recording): void {
  const params = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 9 };
  const packed = brotliCompressSync(JSON.stringify(recording), { params });
  writeFileSync(join(samplesFolder, `${name}.json.br`), packed, { flag: 'wx' });
}

/** Returns the recordings of all releases, or only those of one run. */
export const recordings = (run = ''): (Recording & { name: string })[] =>
  readdirSync(samplesFolder)
    .filter((file) => file.endsWith(`${run}.json.br`))
    .map((file) => ({
      name: file.replace('.json.br', ''),
      ...(JSON.parse(brotliDecompressSync(readFileSync(join(samplesFolder, file))).toString()) as Recording),
    }));

/** Reads all files below these folders, which are given by the place that each stands for. */
export function filesIn(folders: Record<string, string>): Files {
  const files: Files = {};
  for (const [place, folder] of Object.entries(folders).filter(([, path]) => existsSync(path)))
    for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
      const path = listedPath(`${place}/${name}`);
      if (!isDisposable(path) && statSync(join(folder, name)).isFile())
        files[path] = readFileSync(join(folder, name), 'base64');
    }
  return files;
}

export const documentFiles = (documents: Iterable<[string, string]>): Files =>
  Object.fromEntries(
    [...documents].map(([name, text]) => [`cib/${name}`, Buffer.from(text).toString('base64')]),
  );
