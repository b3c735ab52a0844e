import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { parseJson } from '../../../../src/host/util/json.ts';
import type { Lab } from '../../../lab/lab.ts';
import { sharedMountPoint } from '../../../lab/names.ts';
import { type Files, filesIn, type Moment, type Recording } from '../../formats/recording.ts';

/** Runs commands on a lab host, and records their output and the host's files. */
export class LabRecorder {
  readonly recording: Recording = { moments: [], outputs: {} };
  readonly lab: Lab;
  host = 'n1';

  constructor(lab: Lab) {
    this.lab = lab;
  }

  shell(script: string, stdin = ''): Promise<string> {
    return this.lab.exec(this.host, ['sh', '-ec', script], { stdin });
  }

  /** Runs `vmcl` with `--json`, and records the output as `name`. `secrets` go to its standard input. */
  async output<T>(name: string, words: string, { codes = [0], secrets = {} } = {}): Promise<T> {
    const argv = ['vmcl', ...words.split(' '), '--json'];
    console.log(`  ${argv.join(' ')}`);
    const { exitCode, stdout, stderr } = await this.lab.run(this.host, argv, {
      stdin: JSON.stringify(secrets),
    });
    const output = parseJson(stdout);
    if (!codes.includes(exitCode) || output === undefined)
      throw new Error(`${argv.join(' ')} ended with ${exitCode}: ${stdout}${stderr}`);
    this.recording.outputs[name] = output;
    return output as T;
  }

  /** Returns the host's own files, and those of further folders on it, which are given by their places. */
  async files(more: Record<string, string> = {}): Promise<Files> {
    const folders = Object.entries({ etc: hostPaths.config, state: hostPaths.state, ...more });
    const copy = join(this.lab.sharedDirectory, 'moment');
    rmSync(copy, { recursive: true, force: true });
    mkdirSync(copy);
    // The agent keeps running, so a temporary file may vanish during the copy.
    for (const [place, folder] of folders)
      await this.shell(`cd ${sharedMountPoint}/moment; mkdir ${place}
        tar -c --ignore-failed-read -C ${folder} . | tar -x -C ${place}`);
    return filesIn(Object.fromEntries(folders.map(([place]) => [place, join(copy, place)])));
  }

  keep(name: string, moment: Omit<Moment, 'name' | 'at'>): void {
    this.recording.moments.push({ name, at: Date.now(), ...moment });
  }
}
