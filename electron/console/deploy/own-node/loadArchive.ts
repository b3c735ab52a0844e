import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { MinimeError } from '../../../../src/contract/errors.ts';
import { localFiles } from '../../../../src/files/localFiles.ts';
import { replaceFile, stepsOn } from '../../../../src/files/replaceFile.ts';
import { oneAtATime } from '../../../../src/util/queue.ts';
import { aborted } from '../../../../src/util/time.ts';
import { timeLimit } from '../../../../src/util/timeLimit.ts';
import { MiB, minuteMs } from '../../../../src/util/units.ts';
import { throwIfAborted } from '../context.ts';
import type { NodeArchive } from './archives.ts';

/** Several times the size of a release. */
const MOST_BYTES = 200 * MiB;

/** All hosts of a deployment ask at once. The first downloads, and the others find the file. */
const inTurn = oneAtATime();

/** The content of the archive, with its checksum confirmed. A download is kept for other hosts. */
export async function loadArchive(
  archive: NodeArchive,
  signal: AbortSignal,
  onProgress: (line: string) => void,
): Promise<Buffer> {
  const loaded = inTurn(async () => {
    throwIfAborted(signal);
    try {
      return checked(archive, await localFiles.readFile(archive.file), archive.file);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || archive.url === undefined) throw error;
    }
    // First, so that the folder exists if the admin is told to put the file there.
    await localFiles.mkdir(dirname(archive.file), { recursive: true, mode: 0o700 });
    const bytes = await download(archive.url, signal, onProgress).catch((error: Error) => {
      throwIfAborted(signal);
      throw new MinimeError({
        kind: 'unreachable',
        message: `The console could not download Node.js ${archive.version}.`,
        cause: (error.cause instanceof Error && error.cause.message) || error.message,
        remedy: remedyFor(archive),
      });
    });
    await replaceFile(stepsOn(localFiles), archive.file, checked(archive, bytes, archive.url));
    return bytes;
  });
  // It may be waiting for the download of another operation.
  await Promise.race([loaded, aborted(signal)]);
  throwIfAborted(signal);
  return await loaded;
}

const remedyFor = ({ url, file }: NodeArchive): string =>
  `Download ${url ?? 'the archive'} yourself and save it as ${file} on the console's computer. Then try again.`;

function checked(archive: NodeArchive, bytes: Buffer, source: string): Buffer {
  const sha256 = createHash('sha256').update(bytes).digest('hex');
  if (sha256 === archive.sha256) return bytes;
  throw new MinimeError({
    kind: 'conflict',
    message: `The checksum of ${source} does not match, so it was not installed.`,
    cause: `Its SHA-256 is ${sha256}, not ${archive.sha256}.`,
    remedy: remedyFor(archive),
  });
}

async function download(
  url: string,
  signal: AbortSignal,
  onProgress: (line: string) => void,
): Promise<Buffer> {
  const ended = new AbortController();
  const watch = () => timeLimit(minuteMs, () => ended.abort(new Error('No data arrived for a minute.')));
  let silence = watch();
  try {
    const answer = await fetch(url, { signal: AbortSignal.any([signal, ended.signal]) });
    if (!answer.ok || answer.body === null) throw new Error(`The server answered with ${answer.status}.`);
    const total = Math.ceil(Number(answer.headers.get('content-length')) / MiB);
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of answer.body as AsyncIterable<Uint8Array>) {
      silence.cancel();
      silence = watch();
      const before = Math.ceil(bytes / MiB);
      bytes += chunk.length;
      if (bytes > MOST_BYTES) throw new Error('The server sent more data than a release of Node.js has.');
      chunks.push(chunk);
      const now = Math.ceil(bytes / MiB);
      if (now > before) onProgress(`Downloading: ${now}${total > 0 ? ` of ${total}` : ''} MiB`);
    }
    return Buffer.concat(chunks);
  } finally {
    silence.cancel();
    ended.abort();
  }
}
