import { basename, dirname } from 'node:path';
import type { ZodType } from 'zod';
import { MinimeError } from '../../../src/contract/errors.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import { NewerError, readStored, type Stored } from '../../../src/contract/stored/stored.ts';
import { isSameJson, withUnknownFields } from '../../../src/contract/stored/unknownFields.ts';
import { ensureFolder } from '../../../src/files/ensureFolder.ts';
import { localFiles } from '../../../src/files/localFiles.ts';
import { replaceFile, stepsOn } from '../../../src/files/replaceFile.ts';
import { oneAtATime } from '../../../src/util/queue.ts';

/**
 * A small JSON document used by one process. Mode 0600, validated when read, replaced atomically when
 * written.
 */
export interface JsonFile<T> {
  /** Writes happen in the order of the calls. Rejects with `storage`. */
  write(value: T): Promise<void>;
}

export interface OpenedJsonFile<T> {
  file: JsonFile<T>;
  value: T;
  /** Present if the file was damaged, or is newer. `value` is then the fallback. */
  notice?: Finding;
  isNewer?: true;
}

export interface JsonFileOptions<T> {
  schema: ZodType<T>;
  fallback: T;
  /** True to leave a damaged file in place. */
  readOnly?: boolean;
  /** Unix milliseconds. Part of the new name of a damaged file. */
  now: number;
}

/**
 * Reads the file, or uses the fallback if there is none. A damaged file is renamed and kept, never
 * overwritten. One of a newer release stays as it is, and all writes are refused. Unknown fields survive a write.
 */
export async function openJsonFile<T>(path: string, options: JsonFileOptions<T>): Promise<OpenedJsonFile<T>> {
  const file = jsonFileAt<T>(path);
  let text: string;
  try {
    text = await localFiles.readFile(path, 'utf8');
  } catch (error) {
    if (isCode(error, 'ENOENT')) return { file, value: options.fallback };
    throw storageError(`${path} could not be read.`, error);
  }
  const { json, found } = parse(text, options.schema);
  if (found.state === 'good') {
    const { value } = found;
    if (isSameJson(json, value)) return { file, value };
    const known = structuredClone(value);
    return { file: { write: (next) => file.write(withUnknownFields(json, known, next) as T) }, value };
  }
  if (found.state === 'newer') return leftAlone(path, found.cause, options.fallback);

  const aside = `${path}.damaged-${new Date(options.now).toISOString().replaceAll(':', '-')}`;
  if (options.readOnly !== true) {
    await localFiles.rename(path, aside).catch((error: unknown) => {
      throw storageError(`The damaged file ${path} could not be renamed.`, error);
    });
  }
  return {
    file,
    value: options.fallback,
    notice: {
      id: 'file-damaged',
      severity: 'warning',
      subject: path,
      title: `The file ${basename(path)} was damaged and is not used.`,
      cause: found.cause,
      remedy:
        options.readOnly === true
          ? `Repair ${path}, then start Minime again.`
          : `Minime started without it. The damaged file is kept as ${aside}; repair it and put it back, or set things up again.`,
    },
  };
}

function parse<T>(text: string, schema: ZodType<T>): { json?: unknown; found: Stored<T> } {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    return { found: { state: 'damaged', cause: error instanceof Error ? error.message : String(error) } };
  }
  return { json, found: readStored(json, schema) };
}

function leftAlone<T>(path: string, cause: string, fallback: T): OpenedJsonFile<T> {
  return {
    file: { write: () => Promise.reject(new NewerError(path, cause)) },
    value: fallback,
    isNewer: true,
    notice: {
      id: 'file-newer',
      severity: 'warning',
      subject: path,
      title: `The file ${basename(path)} was written by a newer Minime. It is left alone and not used.`,
      cause,
      remedy: 'Start the newer Minime, or give this one a data folder of its own with MINIME_DATA.',
    },
  };
}

function jsonFileAt<T>(path: string): JsonFile<T> {
  const inTurn = oneAtATime();
  return {
    write(value) {
      const text = `${JSON.stringify(value, null, 2)}\n`;
      return inTurn(() => save(path, text));
    },
  };
}

async function save(path: string, text: string): Promise<void> {
  try {
    await ensureFolder(dirname(path), 0o700);
    await replaceFile(stepsOn(localFiles), path, text);
  } catch (error) {
    throw storageError(`${path} could not be written.`, error);
  }
}

function isCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code;
}

function storageError(message: string, error: unknown): MinimeError {
  return new MinimeError(
    {
      kind: 'storage',
      message,
      cause: error instanceof Error ? error.message : String(error),
      remedy: 'Check free space and permissions of the folder.',
    },
    { cause: error },
  );
}
