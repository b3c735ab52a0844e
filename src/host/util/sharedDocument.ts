import type { z } from 'zod';
import { MinimeError } from '../../contract/errors.ts';
import type { ClusterEngine } from '../ports/clusterEngine.ts';
import { parseJson } from './json.ts';
import { Revisions } from './revisions.ts';
import { nextText } from './storedFile.ts';

const tries = 10;

/** A value in the cluster that admins and agents change in small steps. Rejects with `unreachable` while the engine is down. */
export class SharedDocument<T> {
  readonly #revisions: Revisions;
  readonly #schema: z.ZodType<T>;
  readonly #empty: T;
  readonly #what: string;
  #last: { text: string; value: T } | undefined;

  /** `what`: begins a sentence. */
  constructor(name: string, schema: z.ZodType<T>, empty: T, what: string) {
    this.#revisions = new Revisions(name);
    this.#schema = schema;
    this.#empty = empty;
    this.#what = what;
  }

  /** Rejects with `unsupported` if it cannot be understood: that must never read as empty. */
  async read(engine: ClusterEngine): Promise<T> {
    return this.#parse((await this.#revisions.read(engine)).text);
  }

  /** `change` is called again if another edit came first. Writes nothing if it returns its argument. */
  async change(engine: ClusterEngine, change: (value: T) => T): Promise<T> {
    for (let tried = 0; tried < tries; tried++) {
      const { revision, text } = await this.#revisions.read(engine);
      const before = this.#parse(text);
      const next = change(before);
      if (next === before) return next;
      const written = nextText(text, this.#schema, next, this.#what);
      if ((await this.#revisions.replace(engine, revision, written)) !== undefined) return next;
      await engine.state({ fresh: true });
    }
    throw new MinimeError({
      kind: 'busy',
      message: `${this.#what} is being changed by others all the time.`,
      remedy: 'Try again in a moment.',
    });
  }

  #parse(text: string | undefined): T {
    if (text === undefined) return this.#empty;
    if (this.#last?.text === text) return this.#last.value;
    const value = this.#schema.safeParse(parseJson(text)).data;
    if (value === undefined) {
      throw new MinimeError({
        kind: 'unsupported',
        message: `${this.#what} cannot be read.`,
        cause: 'A newer Minime wrote it, or it is damaged.',
        remedy: 'Update the host program from the console.',
      });
    }
    this.#last = { text, value };
    return value;
  }
}
