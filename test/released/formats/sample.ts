import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hostConfigSchema } from '../../../src/contract/host-api/manifest.ts';
import type { Host } from '../../../src/host/host.ts';
import { parseJson } from '../../../src/host/util/json.ts';
import type { Moment } from './recording.ts';

/** Stored values are taken as they are, because a schema would drop what the tests must miss. */
export type Json = ReturnType<typeof JSON.parse>;

/** Writes the files of a moment below `folder`, and returns a host that can only read them. */
export function hostAt({ files, identity, at }: Moment, folder: string): Host {
  const text = (path: string): string => Buffer.from(files[path] ?? '', 'base64').toString();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content, 'base64');
  }
  const documents = async (prefix: string): Promise<Map<string, string>> =>
    new Map(
      Object.keys(files)
        .filter((path) => path.startsWith(`cib/${prefix}`))
        .map((path) => [path.slice('cib/'.length), text(path)]),
    );
  const complain = (details: object, message: string): never => {
    throw new Error(`The reader has logged "${message}": ${JSON.stringify(details)}`);
  };
  return {
    paths: { state: join(folder, 'state'), history: join(folder, 'state/history'), run: join(folder, 'run') },
    // A host that is not set up has no such file, and can still make backups.
    config: async () =>
      identity?.config ??
      ('etc/host.json' in files ? hostConfigSchema.parse(JSON.parse(text('etc/host.json'))) : undefined),
    clusterKey: async () => Buffer.from(identity?.key ?? text('etc/cluster.key').trim(), 'hex'),
    engine: { documents },
    machine: { identity: async () => ({ bootId: 'a later boot' }) },
    clock: { now: () => at },
    log: { warn: complain, error: complain },
  } as unknown as Host;
}

/** One stored file or document, among the others of its moment. */
export interface Sample {
  moment: Moment;
  host: Host;
  /** All files of the moment are below this folder. */
  folder: string;
  file: string;
  /** The names in its path, beginning with its place. */
  names: string[];
  /** The last name, up to its first dot. */
  stem: string;
  bytes: Buffer;
  text: string;
  /** Its value without a signature around it. It is undefined unless the file is JSON. */
  json: Json;
}

export function sampleOf(moment: Moment, host: Host, folder: string, path: string): Sample {
  const bytes = Buffer.from(moment.files[path] ?? '', 'base64');
  const text = bytes.toString();
  const stored: Json = parseJson(text);
  const json: unknown = stored?.body?.value ?? stored?.body ?? stored;
  const names = path.split('/');
  const stem = names.at(-1)?.split('.')[0] ?? '';
  return { moment, host, folder, file: join(folder, path), names, stem, bytes, text, json };
}

/** Resolves with what today's code reads, and with what was stored. The first must contain all of the second. */
export type Reader = (sample: Sample) => Promise<[read: unknown, stored: unknown]>;

/** For a format that this test cannot read: says who reads it instead. */
export interface NoReader {
  readBy: string;
}

/** Makes the reader of a format from code that returns the stored JSON value. */
export const whole =
  (read: (sample: Sample) => unknown): Reader =>
  async (sample) => [await read(sample), sample.json];

export const bySchema = (schema: { parse(value: unknown): unknown }): Reader =>
  whole(({ json }) => schema.parse(json));

export const linesOf = (text: string): string[] => text.split('\n').filter((line) => line !== '');
