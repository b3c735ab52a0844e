import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { build, type Plugin } from 'esbuild';
import { openProcess, type Transport } from '../../adapters/linux/ssh/ssh.ts';
import { failuresOf } from '../targets/remote/failures.ts';
import { repositoryCalls } from '../targets/remote/protocol.ts';
import { openRemote } from '../targets/remote/remoteRepository.ts';
import { RepositoryConnection } from '../targets/remote/repositoryConnection.ts';
import { serveRepository } from '../targets/remote/serveRepository.ts';
import { openFolder } from '../targets/repository/folder/folderRepository.ts';
import type { Repository } from '../targets/repository/repository.ts';
import { images } from './sampleRepository.ts';

/** `vmcl backup serve` as sshd starts it on another machine, but as a child of this process. */
export class ServingProgram {
  /** Bytes sent to the program, and received from it. */
  sent = 0;
  received = 0;
  readonly #running: Transport[] = [];
  #path = '';

  async build(folder: string, plugins: Plugin[] = []): Promise<void> {
    this.#path = join(folder, 'vmcl.cjs');
    await build({
      entryPoints: [join(import.meta.dirname, '../../main.ts')],
      outfile: this.#path,
      bundle: true,
      platform: 'node',
      format: 'cjs',
      alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
      plugins,
      define: { VMCL_VERSION: '"0"' },
    });
  }

  async open(folder: string): Promise<Repository> {
    const program = openProcess([process.execPath, this.#path, 'backup', 'serve', folder]);
    this.#running.push(program);
    const input = new PassThrough();
    input.on('data', (chunk: Buffer) => {
      this.sent += chunk.length;
    });
    const output = new PassThrough();
    output.on('data', (chunk: Buffer) => {
      this.received += chunk.length;
    });
    input.pipe(program.input);
    program.output.pipe(output);
    return await connect(folder, { ...program, input, output });
  }

  /** As if the network were cut: the program sees the end of its input. */
  async end(): Promise<void> {
    for (const program of this.#running.splice(0)) {
      program.input.end();
      await program.ended;
    }
  }
}

/**
 * Opens a repository through the same messages, but both ends are in this process. Starting a program for each
 * test takes longer than the test.
 */
export async function openServed(folder: string): Promise<Repository> {
  const [input, output] = [new PassThrough(), new PassThrough()];
  const ended = serveRepository(() => openFolder(images, folder), input, output).then(() => '');
  return await connect(folder, { input, output, ended, stop: () => input.end() });
}

async function connect(folder: string, transport: Transport): Promise<Repository> {
  const name = `ssh://backup@nas${folder}`;
  return await openRemote(
    await RepositoryConnection.open(repositoryCalls, failuresOf(name), transport),
    name,
  );
}
