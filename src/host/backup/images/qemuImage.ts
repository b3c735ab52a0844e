import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError } from '../../../contract/errors.ts';
import type { Runner } from '../../ports/runner.ts';
import { blockBytes, isZero } from './blocks.ts';
import type { DiskImage, Image } from './image.ts';
import { NbdClient } from './nbd/client.ts';
import type { NbdExport } from './nbd/connection.ts';
import { checkHeaders, nodeGraph } from './nodeGraph.ts';
import { RawImage } from './rawImage.ts';

const startMs = 20_000;
const smallestHole = blockBytes;

/** Opens a disk of a restore point, finished or not. */
export async function openImage(runner: Runner, file: DiskImage, mode: 'r' | 'r+'): Promise<Image> {
  if (file.format === 'raw') {
    const raw = await RawImage.open(file.path, mode);
    return mode === 'r' ? raw : withHoles(raw, () => openWithQemu(runner, file, mode));
  }
  await checkHeaders(file);
  return await openWithQemu(runner, file, mode);
}

/**
 * Writes large runs of zeros as holes, which take no space. Only QEMU can punch them, so it is started for
 * the first one.
 */
function withHoles(raw: Image, openPuncher: () => Promise<Image>): Image {
  let puncher: Promise<Image> | undefined;
  const write = async (offset: number, data: Buffer): Promise<void> => {
    if (data.length < smallestHole || !isZero(data)) return await raw.write(offset, data);
    puncher ??= openPuncher();
    await (await puncher).write(offset, data);
  };
  return {
    size: raw.size,
    read: (offset, length, into) => raw.read(offset, length, into),
    write,
    flush: () => raw.flush(),
    close: async () => {
      await raw.close();
      await (await puncher)?.close();
    },
  };
}

/** A qcow2 image, read and written through its own `qemu-nbd`. */
async function openWithQemu(runner: Runner, file: DiskImage, mode: 'r' | 'r+'): Promise<Image> {
  const access = mode === 'r' ? ['--read-only'] : ['--discard=unmap', '--detect-zeroes=unmap'];
  const { client, close } = await serve(runner, nodeGraph(file), access, { what: file.path });
  return {
    size: client.size,
    read: (offset, length, into) => client.read(offset, length, into),
    write: (offset, data) => client.write(offset, data),
    flush: () => client.flush(),
    close,
  };
}

export interface Served {
  client: NbdClient;
  /** Others can connect to it too, as many as `--shared` allows. */
  socket: string;
  /** Resolves when QEMU has closed the image: it writes the qcow2 tables when it exits. */
  close: () => Promise<void>;
}

/**
 * Starts a `qemu-nbd` that exits when the connection closes. `graph`: what it opens, as QEMU block node
 * options.
 */
export async function serve(
  runner: Runner,
  graph: object,
  options: readonly string[],
  disk: Pick<NbdExport, 'what' | 'context'>,
): Promise<Served> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-nbd-'));
  const socket = join(folder, 'socket');
  const argv = ['qemu-nbd', `--socket=${socket}`, ...options, `json:${JSON.stringify(graph)}`];
  const server = runner.follow(argv, () => undefined);
  let ended: string | undefined;
  const end = server.ended.then(({ code, stderr }) => {
    ended = stderr.trim() || `it ended with exit code ${code}`;
  });
  const release = async (): Promise<void> => {
    await end;
    await rm(folder, { recursive: true, force: true });
  };
  try {
    const client = await firstConnection({ socket, name: '', ...disk }, () => ended);
    return {
      client,
      socket,
      close: async () => {
        await client.close();
        await release();
      },
    };
  } catch (error) {
    server.stop();
    await release();
    throw error instanceof MinimeError && ended !== undefined && error.kind === 'unreachable'
      ? new MinimeError({ kind: 'storage', message: `QEMU cannot open ${disk.what}: ${ended}` })
      : error;
  }
}

async function firstConnection(from: NbdExport, ended: () => string | undefined): Promise<NbdClient> {
  const deadline = performance.now() + startMs;
  for (;;) {
    try {
      return await NbdClient.open(from);
    } catch (error) {
      if (ended() !== undefined || performance.now() > deadline) throw error;
      await sleep(20);
    }
  }
}
