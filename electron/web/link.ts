import type { IncomingMessage, Server } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import { WebSocket, WebSocketServer } from 'ws';
import type { CallResult, ConsoleEvent } from '../../src/contract/console-api/consoleApi.ts';
import {
  packStreamData,
  unpackStreamData,
  WEB_LINK_MAX_MESSAGE,
  WEB_LINK_PATH,
  type WebClientMessage,
  type WebServerMessage,
  webClientMessageSchema,
} from '../../src/contract/console-api/webLink.ts';
import type { ConnectStreams, StreamPeer } from '../console/streams/streams.ts';
import type { OwnAddress } from './httpHandler.ts';
import type { Challenge, Keys } from './keys.ts';

const AUTHENTICATION_MS = 5_000;
const MAX_UNAUTHENTICATED = 16;
const PING_MS = 30_000;
/** Bytes. A page that leaves more than this unread is cut off; it reconnects and takes a fresh snapshot. */
const MAX_UNREAD = 64 * 1024 * 1024;
/** WebSocket close code "policy violation". */
const POLICY_VIOLATION = 1008;
const GOING_AWAY = 1001;
/** Milliseconds a page has to receive the last message. */
const GOODBYE_MS = 500;

/** What the link needs from the console core. */
export interface LinkedCore {
  call(name: string, input: unknown): Promise<CallResult<unknown>>;
  onEvent(listener: (event: ConsoleEvent) => void): () => void;
  connectStreams: ConnectStreams;
}

export interface LinkOptions {
  server: Server;
  core: LinkedCore;
  keys: Keys;
  address: () => OwnAddress;
  logger: Logger;
  authenticationMs?: number;
}

/** Connects pages to the core over WebSocket. Returns a function that ends the link. */
export function serveLink(options: LinkOptions): () => void {
  const { server, core, keys, logger } = options;
  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: WEB_LINK_MAX_MESSAGE,
    perMessageDeflate: false,
    clientTracking: true,
  });
  /** Pages that were let in, with their streams. */
  const authenticated = new Map<WebSocket, StreamPeer>();
  /** Pages that got our proof and have not sent theirs yet. */
  const challenged = new WeakMap<WebSocket, Challenge>();
  /** Pages that have not answered the last ping. */
  const unanswered = new WeakSet<WebSocket>();

  const onUpgrade = (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    const refusal = refuseUpgrade(request, options.address(), sockets.clients.size - authenticated.size);
    if (refusal !== null) {
      logger.warn({ refusal, origin: request.headers.origin, host: request.headers.host }, 'link refused');
      // Node leaves errors of this socket to us. Without a listener, a connection that is reset ends the process.
      socket.on('error', () => socket.destroy());
      socket.end(`HTTP/1.1 ${refusal}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
      return;
    }
    sockets.handleUpgrade(request, socket, head, accept);
  };

  const accept = (socket: WebSocket) => {
    const late = setTimeout(
      () => socket.close(POLICY_VIOLATION, 'not authenticated in time'),
      options.authenticationMs ?? AUTHENTICATION_MS,
    );
    socket.on('error', (error) => logger.warn({ err: error }, 'link error'));
    socket.on('pong', () => unanswered.delete(socket));
    socket.on('close', () => {
      clearTimeout(late);
      authenticated.get(socket)?.end();
      authenticated.delete(socket);
    });
    socket.on('message', (data, isBinary) => {
      // After this process was suspended, the time limit ends before the proof is read. That must not use up the key.
      if (socket.readyState !== WebSocket.OPEN) return;
      const streams = authenticated.get(socket);
      if (isBinary && streams !== undefined) {
        streams.receive(unpackStreamData(data as Buffer));
        return;
      }
      const message = isBinary ? null : parse((data as Buffer).toString());
      if (message === null) {
        socket.close(POLICY_VIOLATION, 'not understood');
      } else if (streams !== undefined) {
        if (message.type === 'stream') streams.receive(message.request);
        else void answer(socket, message);
      } else if (authenticate(socket, message)) {
        clearTimeout(late);
      }
    });
  };

  /** Handles one step of the authentication. True once the page is let in. */
  const authenticate = (socket: WebSocket, message: WebClientMessage): boolean => {
    const before = challenged.get(socket);
    if (message.type === 'hello' && before === undefined) {
      const challenge = keys.challenge(message.id, message.nonce);
      if (challenge !== null) {
        challenged.set(socket, challenge);
        send(socket, { type: 'proof', nonce: challenge.nonce, proof: challenge.proof });
        return false;
      }
    } else if (message.type === 'auth' && before?.accept(message.proof) === true) {
      authenticated.set(
        socket,
        core.connectStreams((reply) => {
          if (reply.type === 'data') sendTo(socket, packStreamData(reply));
          else send(socket, { type: 'stream', reply });
        }),
      );
      send(socket, { type: 'welcome' });
      return true;
    }
    send(socket, { type: 'denied' });
    socket.close(POLICY_VIOLATION, 'not authenticated');
    return false;
  };

  const answer = async (socket: WebSocket, message: WebClientMessage) => {
    if (message.type !== 'call') {
      socket.close(POLICY_VIOLATION, 'authenticated already');
      return;
    }
    const result = await core.call(message.name, message.input);
    send(socket, { type: 'result', id: message.id, result });
  };

  const endEvents = core.onEvent((event) => {
    if (authenticated.size === 0) return;
    const message: WebServerMessage = { type: 'event', event };
    const text = JSON.stringify(message);
    for (const socket of authenticated.keys()) sendTo(socket, text);
  });

  const pings = setInterval(() => {
    for (const socket of authenticated.keys()) {
      if (unanswered.has(socket)) {
        socket.terminate();
      } else {
        unanswered.add(socket);
        socket.ping();
      }
    }
  }, PING_MS);

  server.on('upgrade', onUpgrade);
  return () => {
    server.off('upgrade', onUpgrade);
    clearInterval(pings);
    endEvents();
    for (const socket of sockets.clients) {
      // Only authenticated pages get this message; the others have no reason to trust it.
      if (authenticated.has(socket)) send(socket, { type: 'ended' });
      socket.close(GOING_AWAY);
      setTimeout(() => socket.terminate(), GOODBYE_MS).unref();
    }
    sockets.close();
  };
}

function refuseUpgrade(request: IncomingMessage, own: OwnAddress, unauthenticated: number): string | null {
  if (request.headers.host !== own.host) return '421 Misdirected Request';
  if (request.headers.origin !== own.origin) return '403 Forbidden';
  if (request.url !== WEB_LINK_PATH) return '404 Not Found';
  if (unauthenticated >= MAX_UNAUTHENTICATED) return '503 Service Unavailable';
  return null;
}

function parse(text: string): WebClientMessage | null {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return null; // The caller ends the connection.
  }
  const parsed = webClientMessageSchema.safeParse(json);
  return parsed.success ? parsed.data : null;
}

function send(socket: WebSocket, message: WebServerMessage): void {
  sendTo(socket, JSON.stringify(message));
}

function sendTo(socket: WebSocket, message: string | Uint8Array): void {
  if (socket.readyState !== WebSocket.OPEN) return;
  if (socket.bufferedAmount > MAX_UNREAD) socket.terminate();
  else socket.send(message);
}
