import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { MinimeError } from '../../../../../contract/errors.ts';
import { vmUuidSchema } from '../../../../../contract/vm/vm.ts';
import { SCREEN_PREAMBLE } from '../../../../../contract/vm/vmScreen.ts';
import { attribute, child, children, parseXml, text } from '../../../../../util/xml.ts';
import type { Clock } from '../../../../ports/clock.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { Virsh } from '../virsh.ts';
import { type PicturedVm, servePictures } from './pictureServer.ts';
import { logIn, welcome } from './rfbLogin.ts';

const connectMs = 5000;

interface Viewer {
  input: Readable;
  output: NodeJS.WritableStream;
}

/**
 * Shows the screen of a VM that runs here to a VNC client, which needs no password; see `SCREEN_PREAMBLE`.
 * Resolves when the client or the VM is gone. Rejects with `conflict` if the VM is not running, with
 * `not-found` if it has no screen.
 */
export async function showScreen(
  uuid: string,
  { runner, clock }: { runner: Runner; clock: Clock },
  viewer: Viewer,
): Promise<void> {
  const virsh = new Virsh(runner);
  const id = vmUuidSchema.parse(uuid);
  const xml = await virsh.run(['dumpxml', id, '--security-info']);
  const domain = parseXml(xml, 'domain');
  const name = text(child(domain, 'name'));
  if (attribute(domain, 'id') === '') {
    throw new MinimeError({ kind: 'conflict', message: `${name} does not run on this host.` });
  }
  const socket = await connectTo(vncServerOf(xml));
  if (socket === undefined) return await throughPictures({ virsh, clock, id, name }, viewer);
  try {
    viewer.output.write(`${SCREEN_PREAMBLE}\n`);
    if (await welcome(viewer)) await passOn(viewer, socket);
  } finally {
    socket.destroy();
  }
}

/**
 * Connects and logs in. Undefined if there is no server, or if it requires a login that we cannot provide:
 * screenshots need none.
 */
async function connectTo(server: VncServer | undefined): Promise<Socket | undefined> {
  if (server === undefined) return undefined;
  const socket = connect({ ...server.at, timeout: connectMs });
  socket.on('timeout', () => socket.destroy());
  // The reader of the stream handles every error.
  socket.on('error', () => undefined);
  try {
    await logIn(socket, server.password);
    socket.setTimeout(0);
    socket.setNoDelay(true);
    return socket;
  } catch (error) {
    socket.destroy();
    if (error instanceof MinimeError) return undefined;
    throw error;
  }
}

async function passOn({ input, output }: Viewer, socket: Socket): Promise<void> {
  await new Promise<void>((resolve) => {
    socket.on('close', () => resolve());
    input.on('end', () => resolve());
    input.on('close', () => resolve());
    input.pipe(socket);
    socket.pipe(output, { end: false });
  });
}

interface WithoutServer {
  virsh: Virsh;
  clock: Clock;
  id: string;
  name: string;
}

async function throughPictures({ virsh, clock, id, name }: WithoutServer, viewer: Viewer): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-screen-'));
  const file = join(folder, 'screen');
  const monitor = (command: object) =>
    virsh.run(['qemu-monitor-command', id, JSON.stringify(command)]).then(() => undefined);
  const vm: PicturedVm = {
    name,
    async screenshot() {
      await virsh.run(['screenshot', id, file]);
      return await readFile(file);
    },
    press: (keys) =>
      virsh.run(['send-key', id, '--codeset', 'qnum', ...keys.map(String)]).then(() => undefined),
    point: (events) => monitor({ execute: 'input-send-event', arguments: { events } }),
  };
  try {
    await vm.screenshot().catch((error: unknown) => Promise.reject(withoutScreen(name, error)));
    viewer.output.write(`${SCREEN_PREAMBLE}\n`);
    if (await welcome(viewer)) await servePictures(vm, clock, viewer);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function withoutScreen(name: string, thrown: unknown): unknown {
  if (!(thrown instanceof MinimeError) || thrown.kind !== 'tool-failed') return thrown;
  return new MinimeError({
    kind: 'not-found',
    message: `${name} has no screen.`,
    cause: thrown.info.message,
    remedy:
      "Add <graphics type='vnc'/> and <video/> to its devices (virsh edit), then shut it down and start it. Or use its serial console.",
  });
}

interface VncServer {
  at: { path: string } | { host: string; port: number };
  password?: string;
}

/** The local address of a server that listens on all addresses. */
const here: Readonly<Record<string, string>> = { '': '127.0.0.1', '0.0.0.0': '127.0.0.1', '::': '::1' };

/**
 * The VNC server of a running VM, from its live XML with secrets. Undefined if there is none to connect to.
 */
export function vncServerOf(xml: string): VncServer | undefined {
  const devices = child(parseXml(xml, 'domain'), 'devices');
  const graphics = children(devices, 'graphics').find((one) => attribute(one, 'type') === 'vnc');
  const password = attribute(graphics, 'passwd');
  const secret = password === '' ? {} : { password };
  const listen = child(graphics, 'listen');
  const path = attribute(graphics, 'socket') || attribute(listen, 'socket');
  if (path !== '') return { at: { path }, ...secret };
  const port = Number(attribute(graphics, 'port'));
  if (!(port > 0) || attribute(listen, 'type') === 'none') return undefined;
  const address = attribute(listen, 'address') || attribute(graphics, 'listen');
  return { at: { host: here[address] ?? address, port }, ...secret };
}
