import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type SiteDescription, VmwareSite } from '../../../../src/embedded/testing/vmwareSite.ts';
import { runVmcl } from '../../../../src/host/api/cli/run.ts';
import { parseJson } from '../../../../src/host/util/json.ts';
import { formatOf, isDisposable, listedPath } from '../../formats/paths.ts';
import { documentFiles, type Files, type Moment, type Recording } from '../../formats/recording.ts';
import { shapeOf } from '../../formats/shape.ts';

/**
 * Many files exist, or have content, only while work is in progress. So this looks at embedded hosts again and again,
 * and keeps each moment that shows a format or a field for the first time.
 */
export class SiteRecorder {
  readonly recording: Recording = { moments: [], outputs: {} };
  /** The virtual time between two looks. */
  everyMs = 0;
  readonly #contents = new Set<string>();
  readonly #fields = new Set<string>();
  #name = '';

  async play(
    name: string,
    description: SiteDescription,
    story: (site: VmwareSite) => Promise<void>,
  ): Promise<void> {
    this.#name = name;
    this.everyMs = 2000;
    await VmwareSite.run(description, async (site) => {
      const lookLater = (): void =>
        void site.clock.after(this.everyMs, () => void this.look(site).then(lookLater));
      lookLater();
      await story(site);
      await this.look(site);
    });
  }

  /** `more`: files outside the hosts and their quorum disks. */
  async look(site: VmwareSite, more: Files = {}): Promise<void> {
    const { cluster } = site;
    const shared = { ...documentFiles(cluster.engine.documents.all()), ...more };
    for (const [home, { folder }] of cluster.disks) await addFiles(site, folder, `quorum/${home}`, shared);
    for (const host of site.members) {
      const files = { ...shared };
      await addFiles(site, `${cluster.options.folder}/hosts/${host}/state`, 'state', files);
      await addFiles(site, `${cluster.options.folder}/hosts/${host}/history`, 'state/history', files);
      const identity = { config: cluster.configOf(host), key: cluster.clusterKeyOf(host).toString('hex') };
      const name = `${this.#name}, ${host} after ${Math.round(site.clock.elapsed() / 1000)} s`;
      this.#keepIfNew({ name, at: site.clock.now(), files, identity });
    }
  }

  /** Runs `vmcl` with `--json`, and records the output as `name`. */
  async output(site: VmwareSite, host: string, name: string, words: string): Promise<void> {
    this.recording.outputs[name] = JSON.parse(await vmcl(site, host, `${words} --json`));
  }

  #keepIfNew(moment: Moment): void {
    const before = this.#fields.size;
    for (const [path, content] of Object.entries(moment.files)) {
      if (this.#contents.has(path + content)) continue;
      this.#contents.add(path + content);
      const json = parseJson(Buffer.from(content, 'base64').toString()) ?? null;
      for (const field of ['', ...shapeOf(json)]) this.#fields.add(`${formatOf(path) ?? path}${field}`);
    }
    if (this.#fields.size > before) this.recording.moments.push(moment);
  }
}

export async function vmcl(site: VmwareSite, host: string, words: string): Promise<string> {
  const output = new PassThrough();
  const said = text(output);
  const terminal = { input: Readable.from([]), output, error: output };
  await site.outcome(runVmcl(site.host(host), words.split(' '), terminal, () => undefined));
  output.end();
  return await said;
}

async function addFiles(site: VmwareSite, from: string, path: string, to: Files): Promise<void> {
  const { files } = site.cluster.options;
  try {
    if (isDisposable(path)) return;
    if ((await files.stat(from)).isFile())
      to[listedPath(path)] = (await files.readFile(from)).toString('base64');
    else
      for (const name of await files.readdir(from))
        await addFiles(site, `${from}/${name}`, `${path}/${name}`, to);
  } catch (error) {
    // The hosts keep working meanwhile.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}
