import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import type {
  CallInput,
  CallOutput,
  CallResult,
  ConsoleCallName,
  ConsoleEvent,
  HostView,
} from '../../../src/contract/console-api/consoleApi.ts';
import type { ConnectionState, Prompt, PromptAnswer } from '../../../src/contract/console-api/inventory.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { type ConsoleCore, type ConsoleCoreOptions, createConsoleCore } from '../core.ts';
import { memorySecrets } from '../secrets/memorySecrets.ts';

/** Less than a test may take, so that a failure says what was missing. */
const patienceMs = 50_000;

/** Answers for the next prompts, by kind or purpose. If none is left, the prompt stays open. */
export type Answers = Partial<Record<'host-key' | 'password' | 'sudo' | 'passphrase', PromptAnswer[]>>;

export const secret = (text: string, remember = false): PromptAnswer => ({
  kind: 'secret',
  answers: [text],
  remember,
});
export const acceptKey: PromptAnswer = { kind: 'host-key', accept: true };

/** The real core as a renderer sees it. Keeps everything that leaves the core, for checks by the test. */
export class TestCore {
  readonly events: ConsoleEvent[] = [];
  readonly results: unknown[] = [];
  readonly answers: Answers = {};
  log = '';
  readonly #core: ConsoleCore;
  readonly #dataFolder: string;
  readonly #waiting = new Set<() => void>();

  private constructor(core: ConsoleCore, dataFolder: string) {
    this.#core = core;
    this.#dataFolder = dataFolder;
    core.onEvent((event) => {
      this.events.push(event);
      if (event.name === 'prompt.opened') void this.#answer(event.data);
      for (const check of this.#waiting) check();
    });
  }

  static async start(
    options: Pick<ConsoleCoreOptions, 'dataFolder'> & Partial<ConsoleCoreOptions>,
  ): Promise<TestCore> {
    let log = (_line: string): void => undefined;
    const core = await createConsoleCore({
      shell: 'web',
      version: '0.1.0',
      secretStorage: memorySecrets(),
      resources: { hostProgram: '/nonexistent', hostFiles: '/nonexistent', embeddedProgram: '/nonexistent' },
      logger: pino({ level: 'trace' }, { write: (line: string) => log(line) }),
      checkOutputs: true,
      ...options,
    });
    const test = new TestCore(core, options.dataFolder);
    log = (line) => {
      test.log += line;
    };
    return test;
  }

  async try<K extends ConsoleCallName>(name: K, input: CallInput<K>): Promise<CallResult<CallOutput<K>>> {
    const result = await this.#core.call(name, input);
    this.results.push(result);
    return result as CallResult<CallOutput<K>>;
  }

  /** Rejects with the error that the call returned. */
  async call<K extends ConsoleCallName>(name: K, input: CallInput<K>): Promise<CallOutput<K>> {
    const result = await this.try(name, input);
    if (!result.ok) throw new MinimeError(result.error);
    return result.value;
  }

  async host(hostId: string): Promise<HostView> {
    const { hosts } = await this.call('snapshot', {});
    const view = hosts.find((host) => host.entry.id === hostId);
    if (view === undefined) throw new Error(`no host ${hostId}`);
    return view;
  }

  /** Waits until the host has reached this state. A timeout reports the states it went through. */
  async reached(hostId: string, state: ConnectionState, timeoutMs = patienceMs): Promise<HostView> {
    let view = await this.host(hostId);
    await this.until(
      async () => {
        view = await this.host(hostId);
        return view.connection.state === state;
      },
      () =>
        `${hostId} to be ${state}; it is ${JSON.stringify(view.connection)}, asked: ${JSON.stringify(this.#asked())}`,
      timeoutMs,
    );
    return view;
  }

  /** Checks the condition after every event until it is true. */
  async until(
    condition: () => boolean | Promise<boolean>,
    what: () => string,
    timeoutMs = patienceMs,
  ): Promise<void> {
    const end = Date.now() + timeoutMs;
    while (!(await condition())) {
      if (Date.now() > end) throw new Error(`waited in vain for ${what()}`);
      await new Promise<void>((resolve) => {
        const go = () => {
          clearTimeout(timer);
          this.#waiting.delete(go);
          resolve();
        };
        const timer = setTimeout(go, 500);
        this.#waiting.add(go);
      });
    }
  }

  /** Everything that left the core or was saved: results, events, log and data folder. */
  async everythingOutside(): Promise<string> {
    const texts = await this.#savedTexts();
    return [JSON.stringify(this.events), JSON.stringify(this.results), this.log, ...texts].join('\n');
  }

  /** An atomic write may rename a listed file. To skip it would leave its content unchecked, so this begins again. */
  async #savedTexts(): Promise<string[]> {
    const files = await readdir(this.#dataFolder, { recursive: true, withFileTypes: true });
    return await Promise.all(
      files.filter((file) => file.isFile()).map((file) => readFile(join(file.parentPath, file.name), 'utf8')),
    ).catch((error: NodeJS.ErrnoException) =>
      error.code === 'ENOENT' ? this.#savedTexts() : Promise.reject(error),
    );
  }

  #asked(): Prompt[] {
    return this.events.flatMap((event) => (event.name === 'prompt.opened' ? [event.data] : []));
  }

  stop(): Promise<void> {
    return this.#core.dispose();
  }

  async #answer(prompt: Prompt): Promise<void> {
    const kind = prompt.kind === 'host-key' ? 'host-key' : prompt.purpose;
    const answer = this.answers[kind as keyof Answers]?.shift();
    if (answer !== undefined) await this.try('prompts.answer', { promptId: prompt.id, answer });
  }
}
