import { createInterface } from 'node:readline';
import { z } from 'zod';
import {
  FILES_PREAMBLE,
  type PointFileCall,
  type PointFileParams,
  type PointFileResult,
  pointFileCalls,
  toLine,
} from '../../../../src/contract/backups/pointFiles.ts';
import { errorInfoSchema, MinimeError } from '../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { oneAtATime } from '../../../../src/util/queue.ts';
import { releaseLacksCommand } from '../../ssh/command/releaseLacksCommand.ts';
import type { RemoteHost, RemoteStream } from '../../ssh/remoteHost.ts';

/** In bytes. Ten thousand folder entries take about 1 MiB, so a longer line is a defect or an attack. */
const longestLine = 32 * 1024 * 1024;

const answerSchema = z.union([z.object({ result: z.unknown() }), z.object({ error: errorInfoSchema })]);

/** A `vmcl backup browse` process on a host. It handles one call at a time. */
export class OpenedPoint {
  readonly #host: string;
  readonly #remote: RemoteStream;
  readonly #answers: AsyncIterator<string>;
  readonly #inTurn = oneAtATime();

  private constructor(host: string, remote: RemoteStream) {
    this.#host = host;
    this.#remote = remote;
    const { stream } = remote;
    let length = 0;
    stream.on('data', (chunk: Buffer) => {
      length = chunk.includes('\n') ? 0 : length + chunk.length;
      if (length > longestLine) remote.close();
    });
    this.#answers = createInterface({ input: stream })[Symbol.asyncIterator]();
  }

  /** `host` is the name that admins know. `signal` ends the process at any time. */
  static async start(remote: RemoteHost, host: string, signal: AbortSignal): Promise<OpenedPoint> {
    try {
      const argv = [hostPaths.command, 'backup', 'browse'];
      return new OpenedPoint(host, await remote.openStream(argv, FILES_PREAMBLE, { signal }));
    } catch (error) {
      throw error instanceof MinimeError && releaseLacksCommand(error.info.details) ? tooOld(host) : error;
    }
  }

  async call<K extends PointFileCall>(name: K, params: PointFileParams<K>): Promise<PointFileResult<K>> {
    const turn = this.#inTurn(() => this.#ask(name, params));
    // The map's type pairs each name with its result.
    return pointFileCalls[name].result.parse(await turn) as PointFileResult<K>;
  }

  async #ask(name: string, params: object): Promise<unknown> {
    this.#remote.stream.write(toLine({ name, params }));
    const { value, done } = await this.#answers.next();
    if (done === true) throw await this.#ended();
    const answer = answerSchema.parse(JSON.parse(value));
    if ('error' in answer) throw new MinimeError({ host: this.#host, ...answer.error });
    return answer.result;
  }

  async #ended(): Promise<MinimeError> {
    const { error } = await this.#remote.closed;
    return new MinimeError({
      kind: 'unreachable',
      host: this.#host,
      message: 'The restore point is no longer open.',
      cause: error?.cause ?? error?.message ?? 'It closes after ten minutes without use.',
      remedy: 'Open it again.',
    });
  }
}

const tooOld = (host: string): MinimeError =>
  new MinimeError({
    kind: 'protocol-mismatch',
    host,
    message: `The host program on ${host} cannot look into restore points yet.`,
    remedy: 'Update it on the Overview.',
  });
