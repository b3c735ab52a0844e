import { join } from 'node:path';
import SSHConfig, { LineType } from 'ssh-config';
import { compute, expandIncludes } from './include.ts';
import { readConfigFile } from './read.ts';

/** The ssh_config values for one host. Keywords as in ssh_config(5), in lower case. */
export class HostSettings {
  readonly #values: Record<string, string | string[]>;

  constructor(values: Record<string, string | string[]>) {
    this.#values = values;
  }

  /** The first value. */
  one(keyword: string): string | undefined {
    return this.all(keyword)[0];
  }

  /** All values. Splits keywords that take a list on one line. */
  all(keyword: string): string[] {
    return [this.#values[keyword] ?? []].flat();
  }

  /** Whichever of these keywords comes first in the configuration, if only one of them counts. */
  firstOf(...keywords: string[]): string | undefined {
    return Object.keys(this.#values).find((keyword) => keywords.includes(keyword));
  }

  isYes(keyword: string): boolean {
    return this.one(keyword)?.toLowerCase() === 'yes';
  }
}

/** Reads the user's configuration, then the system's. The first value of a keyword counts. */
export async function readSettings(
  places: { home: string; systemFolder: string },
  asked: { host: string; user: string | undefined },
): Promise<HostSettings> {
  const who = { Host: asked.host, ...(asked.user === undefined ? {} : { User: asked.user }) };
  const files = [
    { folder: join(places.home, '.ssh'), name: 'config', own: true },
    { folder: places.systemFolder, name: 'ssh_config', own: false },
  ];
  const all = new SSHConfig();
  for (const { folder, name, own } of files) {
    const size = { bytes: 0, lines: 0, files: 0 };
    const config = await readConfigFile(join(folder, name), { own, size });
    if (config === null) continue;
    normalise(config);
    all.push(...(await expandIncludes(config, { home: places.home, folder, own, size, asked: who })));
  }
  normalise(all);
  return new HostSettings(compute(all, who));
}

/**
 * When the library evaluates Match, it only recognises HostName and User in this spelling.
 * CanonicalizeHostname is removed because the library would block while running nslookup.
 */
function normalise(config: SSHConfig): void {
  for (const line of config) {
    if (line.type !== LineType.DIRECTIVE) continue;
    if ('config' in line) normalise(line.config);
    if (/^hostname$/i.test(line.param)) line.param = 'HostName';
    if (/^user$/i.test(line.param)) line.param = 'User';
    if (/^canonicalizehostname$/i.test(line.param)) line.param = 'IgnoredCanonicalizeHostname';
  }
}
