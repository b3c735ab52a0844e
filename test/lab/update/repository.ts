import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Lab } from '../lab.ts';
import { sharedMountPoint } from '../names.ts';

const folder = `${sharedMountPoint}/updates`;

/** An apt repository in the shared folder, whose packages are those of a host with higher versions. */
export class UpdateRepository {
  readonly #lab: Lab;
  #releases = 0;

  private constructor(lab: Lab) {
    this.#lab = lab;
  }

  /** Makes it a source of all hosts. */
  static async add(lab: Lab): Promise<UpdateRepository> {
    const script = `echo 'deb [trusted=yes] file:${folder} ./' >/etc/apt/sources.list.d/updates.list`;
    for (const { name } of lab.hosts) await lab.exec(name, ['sh', '-c', script]);
    return new UpdateRepository(lab);
  }

  /** The packages of a host that were built from one of these source packages. */
  async builtFrom(host: string, sources: readonly string[]): Promise<string[]> {
    const format = '--showformat=${db:Status-Status} ${source:Package} ${Package}\\n';
    const rows = (await this.#lab.exec(host, ['dpkg-query', '--show', format])).split('\n');
    return rows.flatMap((row) => {
      const [status, source = '', name = ''] = row.split(' ');
      return status === 'installed' && sources.includes(source) ? name : [];
    });
  }

  /** Offers updates of what `host` has installed. `change` runs in the files of each package. Returns how the new versions end. */
  async publish(host: string, packages: readonly string[], change = 'true'): Promise<string> {
    const suffix = `+lab${++this.#releases}`;
    const script = await readFile(join(import.meta.dirname, 'publish.sh'), 'utf8');
    await this.#lab.exec(host, ['bash', '-c', script, 'publish.sh', folder, suffix, change, ...packages]);
    return suffix;
  }

  versionOn(host: string, name: string): Promise<string> {
    return this.#lab.exec(host, ['dpkg-query', '--show', '--showformat=${Version}', name]);
  }
}
