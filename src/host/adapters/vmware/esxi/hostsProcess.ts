import type { ChildProcess } from 'node:child_process';
import { MinimeError } from '../../../../contract/errors.ts';
import type { VmwareAddress } from '../../../../contract/vmware/vmwareAddress.ts';
import type { VmwareState } from '../../../../contract/vmware/vmwareState.ts';
import { timeLimit } from '../../../../util/timeLimit.ts';
import type { VmwareHost, VmwareLogin } from '../../../ports/vmware.ts';
import { forwarding, type PlainCall, plainCalls } from '../wire/forwarding.ts';
import type { FromHosts, Request, ToHosts } from './calls.ts';

const defaultTimes = {
  /** Without a call, the process ends. */
  idleMs: 120_000,
  /** Without a word from it while a call waits, it is killed. Each call has its own limit there. */
  silenceMs: 60_000,
};

interface Waiting {
  resolve(value: unknown): void;
  reject(error: Error): void;
  onShare?: ((share: number) => void) | undefined;
}

export type RemoteHost = Pick<VmwareHost, PlainCall | 'cloneDisk' | 'close'>;

/** Talks to all ESXi hosts through one other process, so that none of them can take up the time or memory of this one. */
export class HostsProcess {
  readonly #start: () => ChildProcess;
  readonly #folder: string;
  readonly #times: typeof defaultTimes;
  readonly #waiting = new Map<number, Waiting>();
  #child: ChildProcess | undefined;
  #timer: { cancel(): void } | undefined;
  #last = 0;

  /** `start`: a process that runs `serveHosts`. */
  constructor(start: () => ChildProcess, folder: string, times = defaultTimes) {
    this.#start = start;
    this.#folder = folder;
    this.#times = times;
  }

  open(given: VmwareAddress, login: VmwareLogin): RemoteHost {
    const handle = ++this.#last;
    let address = given;
    let state: VmwareState | undefined;
    const ask = (call: Request['call'], values: unknown[], more?: Parameters<VmwareHost['cloneDisk']>[2]) =>
      this.#ask({ handle, address, login, folder: this.#folder, call, given: values }, more);
    return {
      ...forwarding(plainCalls, ask),
      setUp: async () => {
        const { certificate } = (await ask('setUp', [])) as { certificate: string };
        address = { ...address, certificate };
        return { certificate };
      },
      state: async () => {
        const changed = (await ask('state', [])) as VmwareState | undefined;
        state = changed ?? state;
        return state as VmwareState;
      },
      cloneDisk: async (file, to, options) => void (await ask('cloneDisk', [file, to], options)),
      close: async () => {
        if (this.#child !== undefined) await ask('close', []).catch(() => undefined);
      },
    };
  }

  #ask(request: Omit<Request, 'id'>, options?: Parameters<VmwareHost['cloneDisk']>[2]): Promise<unknown> {
    const child = this.#child ?? this.#begin();
    const id = ++this.#last;
    const send = (message: ToHosts): void =>
      void child.send(message, (error) => {
        if (error !== null) this.#ended(child);
      });
    const cancel = (): void => send({ cancel: id });
    return new Promise((resolve, reject) => {
      send({ id, ...request });
      this.#waiting.set(id, { resolve, reject, onShare: (share) => options?.onShare(share) });
      if (this.#waiting.size === 1) this.#setTimer(child);
      if (options?.signal.aborted === true) cancel();
      options?.signal.addEventListener('abort', cancel);
    }).finally(() => options?.signal.removeEventListener('abort', cancel));
  }

  #begin(): ChildProcess {
    const child = this.#start();
    this.#child = child;
    child.on('message', (message: FromHosts) => this.#heard(child, message));
    child.on('exit', () => this.#ended(child));
    child.on('error', () => this.#ended(child));
    // Only a call that waits keeps this process alive, through its timer.
    child.unref();
    child.channel?.unref();
    return child;
  }

  #heard(child: ChildProcess, message: FromHosts): void {
    if (this.#child !== child || this.#waiting.size === 0) return;
    if (message !== 'alive') {
      const waiting = this.#waiting.get(message.id);
      if ('share' in message) waiting?.onShare?.(message.share);
      else {
        this.#waiting.delete(message.id);
        if ('error' in message) waiting?.reject(new MinimeError(message.error));
        else waiting?.resolve(message.value);
      }
    }
    this.#setTimer(child);
  }

  #setTimer(child: ChildProcess): void {
    this.#timer?.cancel();
    if (this.#waiting.size > 0) {
      this.#timer = timeLimit(this.#times.silenceMs, () => this.#ended(child));
      return;
    }
    const idle = setTimeout(() => {
      this.#child = undefined;
      if (child.connected) child.disconnect();
    }, this.#times.idleMs).unref();
    this.#timer = { cancel: () => clearTimeout(idle) };
  }

  #ended(child: ChildProcess): void {
    if (this.#child !== child) return;
    this.#child = undefined;
    this.#timer?.cancel();
    child.kill('SIGKILL');
    const error = new MinimeError({
      // As after a lost connection, a change may have taken place.
      kind: 'unreachable',
      message: 'The process that talks to VMware hosts has ended.',
      remedy:
        'It is started again with the next try. If this goes on, look into the journal of minime-agent.',
    });
    for (const waiting of this.#waiting.values()) waiting.reject(error);
    this.#waiting.clear();
  }
}
