import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';

/** Where the cables of a test boot end. */
export interface DeadEnd {
  /** On 127.0.0.1. */
  port: number;
  hasFrames(): boolean;
  close(): void;
}

/** QEMU connects each network card to it. It discards what they send, and never answers. */
export async function openDeadEnd(): Promise<DeadEnd> {
  const sockets = new Set<Socket>();
  let hasFrames = false;
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('data', () => {
      hasFrames = true;
    });
    socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    hasFrames: () => hasFrames,
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
