import { createHash, createHmac, randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type IncomingHttpHeaders, request } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import type { CallResult, ConsoleEvent } from '../../../src/contract/console-api/consoleApi.ts';
import type { StreamReply } from '../../../src/contract/console-api/stream.ts';
import { type WebServerMessage, webProofText } from '../../../src/contract/console-api/webLink.ts';
import { startWebShell, type WebShell } from '../webShell.ts';

export interface TestShell extends WebShell {
  /** The shell's clock, in milliseconds. */
  now: number;
  calls: { name: string; input: unknown }[];
  answer: (name: string, input: unknown) => Promise<CallResult<unknown>>;
  emit(event: ConsoleEvent): void;
  /** Number of pages whose streams were ended. */
  endedPages: number;
}

/** The real web shell on a free port, with a page of two files and a core played by the test. */
export async function testShell(
  options: { port?: number; authenticationMs?: number } = {},
): Promise<TestShell> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-web-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const rendererFolder = join(folder, 'renderer');
  await mkdir(join(rendererFolder, 'assets'), { recursive: true });
  await writeFile(join(rendererFolder, 'index.html'), '<!doctype html><title>Minime</title>');
  await writeFile(join(rendererFolder, 'assets/app.js'), 'export {};');
  await writeFile(join(rendererFolder, 'assets/app.js.map'), '{}');
  await writeFile(join(folder, 'secret.js'), 'outside');

  const listeners = new Set<(event: ConsoleEvent) => void>();
  const calls: TestShell['calls'] = [];
  const state: Pick<TestShell, 'now' | 'calls' | 'answer' | 'emit' | 'endedPages'> = {
    now: 0,
    endedPages: 0,
    calls,
    answer: () => Promise.resolve({ ok: true, value: {} }),
    emit: (event) => {
      for (const listener of listeners) listener(event);
    },
  };
  const shell = await startWebShell({
    port: options.port ?? 0,
    rendererFolder,
    logger: pino({ level: 'silent' }),
    now: () => test.now,
    // Longer than a busy machine may need to log in.
    authenticationMs: options.authenticationMs ?? 60_000,
    core: {
      call(name, input) {
        calls.push({ name, input });
        return test.answer(name, input);
      },
      onEvent(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      connectStreams: (reply) => ({
        // Echoes what it receives.
        receive: (request) => reply(request as StreamReply),
        end: () => void state.endedPages++,
      }),
    },
  });
  onTestFinished(() => shell.close());
  const test: TestShell = Object.assign(state, shell);
  return test;
}

export interface Answer {
  status: number;
  headers: IncomingHttpHeaders;
  body: string;
}

/** Sends a request exactly as given: neither path nor Host is normalised on the way. */
export function get(
  port: number,
  path: string,
  options: { host?: string; method?: string } = {},
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const sent = request(
      {
        port,
        path,
        host: '127.0.0.1',
        method: options.method ?? 'GET',
        headers: { Host: options.host ?? `127.0.0.1:${port}` },
      },
      (response) => {
        let body = '';
        response.setEncoding('utf8').on('data', (text: string) => {
          body += text;
        });
        response.on('end', () =>
          resolve({ status: response.statusCode ?? 0, headers: response.headers, body }),
        );
      },
    );
    sent.on('error', reject);
    sent.end();
  });
}

/** Sends raw bytes over TCP. Returns everything that came back. */
export function raw(port: number, bytes: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = '';
    const socket = connect(port, '127.0.0.1', () => socket.write(bytes));
    socket.setEncoding('utf8').on('data', (text: string) => {
      received += text;
    });
    socket.on('error', reject);
    socket.on('close', () => resolve(received));
  });
}

/** Asks for a WebSocket as a page of another site would, and resets the connection at once. */
export function breakOff(port: number): Promise<void> {
  return new Promise((resolve) => {
    const headers = ['Host: evil.example', 'Connection: Upgrade', 'Upgrade: websocket'];
    const socket = connect(port, '127.0.0.1', () =>
      socket.write(`GET /link HTTP/1.1\r\n${headers.join('\r\n')}\r\n\r\n`, () => socket.resetAndDestroy()),
    );
    socket.on('close', () => resolve());
  });
}

export interface TestSocket {
  socket: WebSocket;
  send(message: unknown): void;
  /** Resolves with the next message from the shell. */
  next(): Promise<WebServerMessage>;
  /** Resolves with code and reason once the socket is closed. */
  closed: Promise<{ code: number; reason: string }>;
}

/** Opens a socket as a page does. Rejects with the HTTP status if the upgrade is refused. */
export function openSocket(
  port: number,
  options: { origin?: string | null; host?: string; path?: string } = {},
): Promise<TestSocket> {
  const { origin = `http://127.0.0.1:${port}`, host = `127.0.0.1:${port}`, path = '/link' } = options;
  return new Promise((resolve, reject) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`, {
      headers: { Host: host, ...(origin === null ? {} : { Origin: origin }) },
    });
    const waiting: ((message: WebServerMessage) => void)[] = [];
    const received: WebServerMessage[] = [];
    socket.on('message', (data) => {
      const message = JSON.parse((data as Buffer).toString()) as WebServerMessage;
      const taker = waiting.shift();
      if (taker === undefined) received.push(message);
      else taker(message);
    });
    const closed = new Promise<{ code: number; reason: string }>((resolveClosed) => {
      socket.on('close', (code, reason) => resolveClosed({ code, reason: String(reason) }));
    });
    socket.on('unexpected-response', (_request, response) => {
      reject(new Error(String(response.statusCode)));
      socket.terminate();
    });
    socket.on('error', reject);
    socket.on('open', () =>
      resolve({
        socket,
        closed,
        send: (message) => socket.send(typeof message === 'string' ? message : JSON.stringify(message)),
        next: () => {
          const first = received.shift();
          return first === undefined
            ? new Promise((resolveNext) => waiting.push(resolveNext))
            : Promise.resolve(first);
        },
      }),
    );
    onTestFinished(() => socket.terminate());
  });
}

/** Authenticates as a page does. Returns the last answer: `welcome` or `denied`. */
export async function logIn(page: TestSocket, secret: string): Promise<WebServerMessage> {
  const nonce = randomBytes(32).toString('base64url');
  page.send({ type: 'hello', id: createHash('sha256').update(secret).digest('base64url'), nonce });
  const answer = await page.next();
  if (answer.type !== 'proof') return answer;
  const text = webProofText('page', { page: nonce, server: answer.nonce });
  page.send({ type: 'auth', proof: signed(secret, text) });
  return await page.next();
}

export const signed = (secret: string, text: string) =>
  createHmac('sha256', secret).update(text).digest('base64url');

export const keyOf = (address: string) => new URL(address).hash.replace('#key=', '');
