import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { z } from 'zod';
import {
  FILES_PREAMBLE,
  filesIdleMs,
  type InPoint,
  type PointFileCall,
  type PointFileParams,
  type PointFileResult,
  pointFileCalls,
  toLine,
} from '../../../../contract/backups/pointFiles.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { parseJson } from '../../../util/json.ts';
import type { Content, PointFiles } from './pointFiles.ts';

/** Bytes of a download per answer: enough that the round trip does not matter. */
const pieceBytes = 2 ** 20;

const requestSchema = z.object({
  name: z.enum(Object.keys(pointFileCalls) as [PointFileCall, ...PointFileCall[]]),
  params: z.unknown(),
});

type Handlers = { [K in PointFileCall]: (params: PointFileParams<K>) => Promise<PointFileResult<K>> };

/** `signal` is aborted when the console has disconnected. */
export type OpenPoint = (where: InPoint, signal: AbortSignal) => Promise<PointFiles>;

/**
 * Answers a console's requests for files of one restore point, until the input ends or no request arrives for
 * ten minutes. See `contract/backups/pointFiles.ts`.
 */
export async function serveFiles(
  open: OpenPoint,
  input: Readable,
  output: NodeJS.WritableStream,
): Promise<void> {
  const gone = new AbortController();
  let files: PointFiles | undefined;
  let download: AsyncIterator<Buffer> | undefined;
  let lacks: Content['lacks'];
  const opened = (): PointFiles => {
    if (files === undefined) throw notOpen();
    return files;
  };
  const endDownload = async (): Promise<void> => {
    const ended = download;
    download = undefined;
    await ended?.return?.();
  };
  const handlers: Handlers = {
    open: async (where) => {
      files ??= await open(where, gone.signal);
      return { volumes: [...files.volumes] };
    },
    list: (place) => opened().list(place),
    begin: async (choice) => {
      await endDownload();
      const { data, lacks: lacksOfIt, ...about } = await opened().read(choice);
      lacks = lacksOfIt;
      download = data[Symbol.asyncIterator]();
      return about;
    },
    read: async () => {
      const data = (await nextPiece(download)).toString('base64');
      return { data, lacks: data === '' ? lacks?.() : undefined };
    },
    end: async () => {
      await endDownload();
      return {};
    },
  };
  const lines = createInterface({ input });
  lines.once('close', () => gone.abort());
  const idle = setTimeout(() => lines.close(), filesIdleMs);
  output.write(`${FILES_PREAMBLE}\n`);
  try {
    for await (const line of lines) {
      idle.refresh();
      output.write(toLine(await answer(handlers, line)));
      idle.refresh();
    }
  } finally {
    clearTimeout(idle);
    await endDownload();
    await files?.close();
  }
}

async function answer(handlers: Handlers, line: string): Promise<object> {
  try {
    const { name, params } = requestSchema.parse(parseJson(line));
    // Each handler takes what the schema of the same name returns.
    const handle = handlers[name] as (params: unknown) => Promise<unknown>;
    return { result: await handle(pointFileCalls[name].params.parse(params)) };
  } catch (error) {
    return { error: toErrorInfo(error) };
  }
}

async function nextPiece(download: AsyncIterator<Buffer> | undefined): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for (let size = 0; size < pieceBytes;) {
    const next = await download?.next();
    if (next === undefined || next.done === true) break;
    chunks.push(next.value);
    size += next.value.length;
  }
  return Buffer.concat(chunks);
}

const notOpen = (): MinimeError =>
  new MinimeError({ kind: 'conflict', message: 'No restore point is open here.' });
