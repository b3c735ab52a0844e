import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';

/** What the tests must know about a folder, and cannot read from its files. */
const factsSchema = z.object({
  /** When the files were copied, in Unix milliseconds. */
  at: z.number(),
  passphrase: z.string(),
  secrets: z.record(z.string(), z.string()),
  webhookUrl: z.string(),
  webhookKinds: z.array(z.string()),
  exitCodes: z.record(z.string(), z.number()),
  autostart: z.array(z.string()),
  quorumDisks: z.array(z.string()),
  restoredDisks: z.number(),
  jsonSamples: z.number(),
  helpTexts: z.number(),
  namedInSources: z.array(z.string()),
});
export type Facts = z.infer<typeof factsSchema>;

/** What one release stored and offered. */
export class Release {
  readonly version: string;
  readonly folder: string;
  readonly facts: Facts;

  constructor(version: string, folder: string) {
    this.version = version;
    this.folder = folder;
    this.facts = factsSchema.parse(this.json('facts.json'));
  }

  static all(): Release[] {
    return readdirSync(import.meta.dirname)
      .filter((name) => /^\d+\.\d+\.\d+$/.test(name))
      .map((name) => new Release(name, join(import.meta.dirname, name)));
  }

  /** A copy that may be changed. The caller removes it with `discard`. */
  copy(): Release {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'minime-released-')));
    cpSync(this.folder, folder, { recursive: true });
    return new Release(this.version, folder);
  }

  discard(): void {
    if (this.folder.startsWith(import.meta.dirname)) throw new Error(`${this.folder} is no copy`);
    rmSync(this.folder, { recursive: true, force: true });
  }

  path(...parts: string[]): string {
    return join(this.folder, ...parts);
  }

  has(path: string): boolean {
    return existsSync(this.path(path));
  }

  /** Empty if there is no such folder: Git keeps no empty ones. */
  names(folder: string): string[] {
    return this.has(folder) ? readdirSync(this.path(folder)).sort() : [];
  }

  text(path: string): string {
    return readFileSync(this.path(path), 'utf8');
  }

  lines(path: string): string[] {
    return this.text(path).trim().split('\n');
  }

  /** As it is stored. No schema may come between, since it would drop what the tests must miss. */
  json<T = Record<string, unknown>>(path: string): T {
    return JSON.parse(this.text(path)) as T;
  }

  get key(): Buffer {
    return Buffer.from(this.text('host/etc/minime/cluster.key').trim(), 'hex');
  }
}
