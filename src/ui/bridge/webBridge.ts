import type { CallResult, ConsoleBridge, ConsoleEvent } from '../../contract/console-api/consoleApi.ts';
import type { StreamReply } from '../../contract/console-api/stream.ts';
import {
  packStreamData,
  unpackStreamData,
  WEB_LINK_PATH,
  WEB_SESSION_TEXT,
  type WebClientMessage,
  type WebServerMessage,
  webProofText,
  webServerMessageSchema,
} from '../../contract/console-api/webLink.ts';
import { type ErrorInfo, MinimeError } from '../../contract/errors.ts';
import { oneAtATime } from '../../util/queue.ts';
import { digest, randomToken, sign } from './webCrypto.ts';

const SESSION_ITEM = 'minime-session';
const RETRY_MS = [250, 500, 1000, 2000, 5000];

const linkLost: ErrorInfo = {
  kind: 'unreachable',
  message: 'This page is not in touch with Minime.',
  remedy: 'Check that Minime is still running. The page connects again by itself.',
};

const notLetIn: ErrorInfo = {
  kind: 'not-permitted',
  message: 'This page may not use Minime: its key is unknown, used or expired.',
  remedy: 'Close this page and open Minime again from where it was started.',
};

const impostor: ErrorInfo = {
  kind: 'not-permitted',
  message:
    'Another program answers at the address of this page. It is not the Minime that the page belongs to.',
  cause: 'Minime has ended, and something else has taken its port.',
  remedy: 'Close this page, and enter nothing in it. Open Minime again from where it was started.',
};

const ended: ErrorInfo = {
  kind: 'unreachable',
  message: 'Minime was closed.',
  remedy: 'Close this page. Start Minime again to go on.',
};

/** What the client needs from the browser, so it can be tested against the real server without one. */
export interface WebPage {
  location: { host: string; protocol: string; hash: string; pathname: string };
  history: { replaceState(data: unknown, unused: string, url: string): void };
  sessionStorage: {
    getItem(name: string): string | null;
    setItem(name: string, value: string): void;
    removeItem(name: string): void;
  };
  openSocket(url: string): PageSocket;
}

/** The part of the browser's WebSocket that is used. */
export interface PageSocket {
  addEventListener(type: 'open' | 'close', listener: () => void): void;
  addEventListener(type: 'message', listener: (message: { data: unknown }) => void): void;
  binaryType: string;
  send(message: string | Uint8Array<ArrayBuffer>): void;
  close(): void;
}

/**
 * Connects this page to its web shell. Resolves once the first connection is up. Rejects if it is refused.
 */
export function connectWebBridge(page: WebPage): Promise<ConsoleBridge> {
  return new Promise((resolve, reject) => {
    const link = new WebLink(page, {
      ready: () => resolve(link.bridge),
      refused: (error) => reject(new MinimeError(error)),
    });
  });
}

interface FirstConnection {
  ready(): void;
  refused(error: ErrorInfo): void;
}

class WebLink {
  readonly #page: WebPage;
  readonly #first: FirstConnection;
  readonly #calls = new Map<number, (result: CallResult<never>) => void>();
  readonly #eventListeners = new Set<(event: ConsoleEvent) => void>();
  readonly #linkListeners = new Set<(connected: boolean, end?: ErrorInfo) => void>();
  readonly #streamListeners = new Set<(reply: StreamReply) => void>();
  #socket: PageSocket | null = null;
  #connected = false;
  #lastId = 0;
  #attempt = 0;
  /** Set once the server has refused this page for good. */
  #refusal: ErrorInfo | null = null;
  /** The one-use key, until it has been exchanged. */
  #key: string | null;
  /** Messages are handled one at a time, because checking a proof is asynchronous. */
  readonly #queue = oneAtATime();

  constructor(page: WebPage, first: FirstConnection) {
    this.#page = page;
    this.#first = first;
    this.#key = this.#takeKeyFromUrl();
    this.#open();
  }

  readonly bridge: ConsoleBridge = {
    call: (name, input) =>
      new Promise((resolve) => {
        if (this.#socket === null || !this.#connected) {
          resolve({ ok: false, error: this.#refusal ?? linkLost });
          return;
        }
        const id = ++this.#lastId;
        this.#calls.set(id, resolve);
        this.#send(this.#socket, { type: 'call', id, name, input });
      }),
    onEvent: (listener) => {
      this.#eventListeners.add(listener);
      return () => this.#eventListeners.delete(listener);
    },
    onLink: (listener) => {
      this.#linkListeners.add(listener);
      return () => this.#linkListeners.delete(listener);
    },
    sendToStream: (request) => {
      // Streams end with the link.
      if (this.#socket === null || !this.#connected) return;
      if (request.type === 'data') this.#socket.send(packStreamData(request));
      else this.#send(this.#socket, { type: 'stream', request });
    },
    onStream: (listener) => {
      this.#streamListeners.add(listener);
      return () => this.#streamListeners.delete(listener);
    },
  };

  /** Removes the key from the address bar and the history at once. */
  #takeKeyFromUrl(): string | null {
    const { hash, pathname } = this.#page.location;
    const key = new URLSearchParams(hash.replace(/^#/, '')).get('key');
    if (key !== null) this.#page.history.replaceState(null, '', pathname);
    return key;
  }

  #open(): void {
    const { host, protocol } = this.#page.location;
    const socket = this.#page.openSocket(`${protocol === 'https:' ? 'wss' : 'ws'}://${host}${WEB_LINK_PATH}`);
    this.#socket = socket;
    socket.binaryType = 'arraybuffer';
    const proving = new Proving(this.#key ?? this.#page.sessionStorage.getItem(SESSION_ITEM) ?? '');
    // The browser reports what a listener throws. It must not block later messages.
    const inTurn = (work: () => Promise<void> | void) =>
      void this.#queue(async () => (this.#socket === socket ? work() : undefined)).catch(() => undefined);
    socket.addEventListener('open', () => inTurn(async () => this.#send(socket, await proving.hello())));
    socket.addEventListener('message', (message) =>
      inTurn(() =>
        message.data instanceof ArrayBuffer
          ? this.#receiveData(socket, message.data)
          : this.#receive(socket, proving, String(message.data)),
      ),
    );
    socket.addEventListener('close', () => inTurn(() => this.#closed()));
    // An error is always followed by `close`, which handles it.
  }

  #send(socket: PageSocket, message: WebClientMessage): void {
    socket.send(JSON.stringify(message));
  }

  #receiveData(socket: PageSocket, packed: ArrayBuffer): void {
    const data = unpackStreamData(new Uint8Array(packed));
    if (data === null || !this.#connected) this.#refuse(socket, impostor);
    else this.#tellStreams(data);
  }

  #tellStreams(reply: StreamReply): void {
    for (const listener of this.#streamListeners) listener(reply);
  }

  async #receive(socket: PageSocket, proving: Proving, text: string): Promise<void> {
    const message = understood(text);
    if (message === null) {
      this.#refuse(socket, impostor);
      return;
    }
    // Ignore a server that has not proved to be our Minime.
    if (!this.#connected) {
      await this.#letIn(socket, proving, message);
      return;
    }
    switch (message.type) {
      case 'ended':
        this.#refuse(socket, ended);
        break;
      case 'result': {
        const resolve = this.#calls.get(message.id);
        this.#calls.delete(message.id);
        // The core has checked its answer against the same contract this page was built from.
        resolve?.(message.result as CallResult<never>);
        break;
      }
      case 'event':
        for (const listener of this.#eventListeners) listener(message.event as ConsoleEvent);
        break;
      case 'stream':
        this.#tellStreams(message.reply as StreamReply);
        break;
      case 'proof':
      case 'welcome':
      case 'denied':
        this.#refuse(socket, impostor);
    }
  }

  async #letIn(socket: PageSocket, proving: Proving, message: WebServerMessage): Promise<void> {
    const { sessionStorage: session } = this.#page;
    if (message.type === 'proof') {
      const answer = await proving.answer(message);
      if (answer === null) return this.#refuse(socket, impostor);
      if (this.#key !== null) session.setItem(SESSION_ITEM, await sign(this.#key, WEB_SESSION_TEXT));
      this.#send(socket, answer);
    } else if (message.type === 'welcome' && proving.serverIsGenuine) {
      this.#key = null;
      this.#attempt = 0;
      this.#setConnected(true);
      this.#first.ready();
    } else if (message.type === 'denied' && this.#key !== null && session.getItem(SESSION_ITEM) !== null) {
      // This page may have used the key itself, and lost the link before the welcome. Its session works then.
      this.#key = null;
      socket.close();
    } else {
      this.#refuse(socket, message.type === 'denied' ? notLetIn : impostor);
    }
  }

  /** Final: the page does not retry. */
  #refuse(socket: PageSocket, error: ErrorInfo): void {
    this.#refusal = error;
    this.#page.sessionStorage.removeItem(SESSION_ITEM);
    this.#first.refused(error);
    socket.close();
    // The other end decides when the socket closes, and may take its time.
    this.#closed();
  }

  #closed(): void {
    this.#socket = null;
    this.#setConnected(false);
    for (const resolve of this.#calls.values()) resolve({ ok: false, error: this.#refusal ?? linkLost });
    this.#calls.clear();
    if (this.#refusal !== null) return;
    const wait = RETRY_MS[Math.min(this.#attempt, RETRY_MS.length - 1)];
    this.#attempt += 1;
    setTimeout(() => this.#open(), wait);
  }

  #setConnected(connected: boolean): void {
    // Reports a refusal even if the link was down already: the page waits for it to come back.
    if (connected === this.#connected && this.#refusal === null) return;
    this.#connected = connected;
    for (const listener of this.#linkListeners) listener(connected, this.#refusal ?? undefined);
  }
}

function understood(text: string): WebServerMessage | null {
  try {
    return webServerMessageSchema.parse(JSON.parse(text));
  } catch {
    return null; // The server is not our Minime: the caller closes the connection.
  }
}

/** One connection's proof that both ends know the secret. */
class Proving {
  readonly #secret: string;
  readonly #nonce = randomToken();
  serverIsGenuine = false;

  constructor(secret: string) {
    this.#secret = secret;
  }

  async hello(): Promise<WebClientMessage> {
    return { type: 'hello', id: await digest(this.#secret), nonce: this.#nonce };
  }

  /** Null if the server does not know the secret. */
  async answer(server: { nonce: string; proof: string }): Promise<WebClientMessage | null> {
    const nonces = { page: this.#nonce, server: server.nonce };
    this.serverIsGenuine = server.proof === (await sign(this.#secret, webProofText('server', nonces)));
    if (!this.serverIsGenuine) return null;
    return { type: 'auth', proof: await sign(this.#secret, webProofText('page', nonces)) };
  }
}
