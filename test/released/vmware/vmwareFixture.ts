import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { hostConfigSchema } from '../../../src/contract/host-api/manifest.ts';
import { aloneEngine } from '../../../src/host/adapters/linux/alone/aloneEngine.ts';
import type { ClusterEngine } from '../../../src/host/ports/clusterEngine.ts';
import type { VmwareLogin } from '../../../src/host/ports/vmware.ts';
import { FixtureFolder } from '../fixtureFolder.ts';
import { Program } from '../program.ts';
import { Release } from '../release.ts';

export interface VmwareFacts {
  release: string;
  /** The time of the site when it was stopped, in Unix milliseconds. */
  at: number;
  metricNames: string[];
  metricLabels: string[];
  /** Lines that the fence agent of esxi-1 gets. */
  boardInput: string[];
  notificationSecrets: object;
  esxiAccount: { hostKey: string; user: string; role: string; password: string };
}

/** A line of `commands.tsv`. */
export interface SavedCommand {
  name: string;
  /** How its output is compared. */
  how: string;
  code: number;
  args: string;
  /** The path of its output. */
  output: string;
}

export const stateFolder = 'single/host/var/lib/minime';
export const configFile = 'single/host/etc/minime/host.json';

/** A site with ESXi hosts as a release left it, and a single host with the same settings. */
export class VmwareFixture extends FixtureFolder {
  static all(): VmwareFixture[] {
    const made = Release.all().flatMap((release) => (release.has('vmware') ? release.path('vmware') : []));
    return [join(import.meta.dirname, '../e3a17aab'), ...made].map((folder) => new VmwareFixture(folder));
  }

  /** A copy that may be changed. The caller removes it with `discard`. */
  copy(): VmwareFixture {
    return new VmwareFixture(this.copyFiles());
  }

  get facts(): VmwareFacts {
    return this.json('facts.json');
  }

  get login(): VmwareLogin {
    const clusterKey = Buffer.from(this.text('single/host/etc/minime/cluster.key').trim(), 'hex');
    return { clusterId: this.json<{ clusterId: string }>(configFile).clusterId, clusterKey };
  }

  /** That of the single host. */
  get engine(): ClusterEngine {
    const folders = {
      kept: this.path(stateFolder, 'documents'),
      run: this.path('single/host/run/documents'),
    };
    return aloneEngine(hostConfigSchema.parse(this.json(configFile)), folders);
  }

  get commands(): SavedCommand[] {
    return this.lines('single/commands.tsv').map((line) => {
      const [name = '', how = '', code, args = ''] = line.split('\t');
      const output = `single/output/${name}.${args.endsWith('--json') ? 'json' : 'txt'}`;
      return { name, how, code: Number(code), args, output };
    });
  }

  /** Only in a copy. Returns the data folder. Replicas start only if their images have kept their times. */
  unpackSite({ keepsTimes = false } = {}): string {
    const data = this.path('site/data');
    mkdirSync(data);
    const times = keepsTimes ? '--warning=no-timestamp' : '--touch';
    execFileSync('tar', [times, '-xzf', this.path('site/data.tar.gz'), '-C', data]);
    return data;
  }
}

/** The host program of this checkout on a copy of the single host. No agent runs, so it connects to nothing. */
export class SingleHost {
  readonly files: VmwareFixture;
  readonly program: Program;

  private constructor(files: VmwareFixture, program: Program) {
    this.files = files;
    this.program = program;
  }

  static async open(fixture: VmwareFixture, now: number): Promise<SingleHost> {
    const files = fixture.copy();
    renameSync(
      join(files.unpackSite(), 'embedded/clusters/embedded/shared/backup'),
      files.path('single/backup'),
    );
    for (const folder of ['into', 'host/run/minime'])
      mkdirSync(files.path('single', folder), { recursive: true });
    const program = await Program.build(files.path('single'), now);
    program.addTools();
    program.addLibvirtAndBoard();
    return new SingleHost(files, program);
  }

  /** `ROOT` stands for its folder, in the arguments and in the output. Rejects if the exit code is another. */
  async vmcl(args: string, code = 0): Promise<string> {
    const root = this.files.path('single');
    const ended = await this.program.run(...args.split(' ').map((word) => word.replace('ROOT', root)));
    if (ended.code !== code)
      throw new Error(`vmcl ${args} ended with ${ended.code}, not ${code}: ${ended.stderr}`);
    return ended.stdout.replaceAll(root, 'ROOT');
  }

  /** Restores a point, and resolves with the SHA-256 of its first disk. */
  async restoredSum(uuid: string, point: string): Promise<string> {
    const output = await this.vmcl(
      `backup restore ${uuid} -r ROOT/backup --point ${point} --into ROOT/into --format raw --json`,
    );
    const { disks } = JSON.parse(output) as { disks: [{ path: string }] };
    return createHash('sha256')
      .update(readFileSync(this.files.path(disks[0].path.replace('ROOT', 'single'))))
      .digest('hex');
  }
}
