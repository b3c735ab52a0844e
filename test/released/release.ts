import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { FixtureFolder } from './fixtureFolder.ts';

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
export class Release extends FixtureFolder {
  readonly version: string;
  readonly facts: Facts;

  constructor(version: string, folder: string) {
    super(folder);
    this.version = version;
    this.facts = factsSchema.parse(this.json('facts.json'));
  }

  static all(): Release[] {
    return readdirSync(import.meta.dirname)
      .filter((name) => /^\d+\.\d+\.\d+$/.test(name))
      .map((name) => new Release(name, join(import.meta.dirname, name)));
  }

  /** A copy that may be changed. The caller removes it with `discard`. */
  copy(): Release {
    return new Release(this.version, this.copyFiles());
  }

  get key(): Buffer {
    return Buffer.from(this.text('host/etc/minime/cluster.key').trim(), 'hex');
  }
}
