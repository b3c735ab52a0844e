import { readFile } from 'node:fs/promises';
import type { z } from 'zod';
import { MinimeError } from '../../contract/errors.ts';
import { NewerError, readStored, replaceStored } from '../../contract/stored/stored.ts';
import { isSameJson } from '../../contract/stored/unknownFields.ts';
import { writeAtomically } from '../../host/util/atomicFile.ts';
import { parseJson } from '../../host/util/json.ts';

/** A JSON file of the site. It always holds either the old or the new content, even after a crash. */
export class SavedFile<T> {
  readonly #path: string;
  readonly #schema: z.ZodType<T>;
  #last: Promise<void> = Promise.resolve();
  #written = '';
  /** What was read, if this release does not understand all of it. */
  #stored: unknown;

  constructor(path: string, schema: z.ZodType<T>) {
    this.#path = path;
    this.#schema = schema;
  }

  /** Undefined if there is no file. Rejects with `storage` if its content is invalid, and `NewerError` if it is newer. */
  async read(): Promise<T | undefined> {
    const text = await readText(this.#path);
    if (text === undefined) return undefined;
    const json = parseJson(text);
    const found = readStored(json, this.#schema);
    this.#stored = found.state === 'good' && isSameJson(json, found.value) ? undefined : json;
    if (found.state === 'good') return found.value;
    throw found.state === 'newer'
      ? new NewerError(this.#path, found.cause)
      : damaged(this.#path, found.cause);
  }

  /** Writes happen in the order of the calls. Unchanged content is not written again. */
  async write(value: T): Promise<void> {
    const text = `${JSON.stringify(replaceStored(this.#stored, this.#schema, value, this.#path))}\n`;
    this.#last = this.#last
      .catch(() => undefined)
      .then(async () => {
        if (text === this.#written) return;
        await writeAtomically(this.#path, text);
        this.#written = text;
      });
    await this.#last;
  }
}

async function readText(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

const damaged = (path: string, details: string): MinimeError =>
  new MinimeError({
    kind: 'storage',
    message: 'The embedded cluster cannot be read any more.',
    cause: `${path} is damaged.`,
    remedy: 'Remove the embedded cluster and start a new one; nothing else depends on it.',
    details,
  });
