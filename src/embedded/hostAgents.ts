import { type HostConfig, isAlone } from '../contract/host-api/manifest.ts';
import { Agent } from '../host/agent/agent.ts';
import { holdOwnHomeIfAlone } from '../host/agent/heldHomes.ts';
import type { WorldClock } from './time/worldClock.ts';
import type { Boot } from './world/boot.ts';
import type { Program } from './world/life.ts';

/** This is `TimeoutStopSec` of minime-agent.service. */
const stopTimeoutMs = 90_000;

/** `RestartSec` of its unit. */
const restartMs = 1000;
/** The interval of that monitor, and its patience. */
const missedMs = 35_000;

export interface HostAgentsOptions {
  clock: WorldClock;
  program: (boot: Boot) => Program;
  /** Undefined if the host has no Minime. */
  configOf: (host: string) => HostConfig | undefined;
  tell: (host: string, text: string) => void;
}

/** The agents of all hosts. An agent that dies is restarted, as by systemd. */
export class HostAgents {
  readonly #options: HostAgentsOptions;
  readonly #running = new Map<Boot, { agent: Agent; program: Program }>();
  /** Stopped on purpose. */
  readonly #stopped = new WeakSet<Boot>();
  /** Since when, by `clock.elapsed`. */
  readonly #masked = new WeakMap<Boot, number>();

  constructor(options: HostAgentsOptions) {
    this.#options = options;
  }

  of(boot: Boot | undefined): Agent | undefined {
    return boot === undefined ? undefined : this.#running.get(boot)?.agent;
  }

  /** Does nothing if the agent is running, masked, or not installed. */
  start(boot: Boot): void {
    if (boot.life.over || this.#running.has(boot) || this.#masked.has(boot)) return;
    const config = this.#options.configOf(boot.host);
    if (config === undefined) return;
    this.#stopped.delete(boot);
    const program = this.#options.program(boot);
    const tell = (text: string): void => {
      if (!program.life.over) this.#options.tell(boot.host, text);
    };
    const agent = new Agent({
      host: program.host,
      self: boot.host,
      watch: (listener) => program.host.hypervisor.watch(listener),
      tell,
      die: (why) => {
        tell(`ending the agent: ${why}`);
        program.life.end();
      },
    });
    this.#running.set(boot, { agent, program });
    program.life.onEnd(() => {
      this.#running.delete(boot);
      if (this.#stopped.has(boot)) return;
      this.#options.clock.after(restartMs, () => (this.#stopped.has(boot) ? undefined : this.start(boot)));
    });
    const begun = isAlone(config)
      ? holdOwnHomeIfAlone(program.host).then(() => agent.begin())
      : agent.begin();
    // A real process that has ended would not have come to its error.
    void begun.catch((error: unknown) => (program.life.over ? undefined : Promise.reject(error as Error)));
  }

  /** Stops the agent cleanly. It is not restarted. */
  async stop(boot: Boot): Promise<void> {
    const running = this.#running.get(boot);
    this.#stopped.add(boot);
    if (running === undefined) return;
    const { agent, program } = running;
    const killed = new Promise<void>((resolve) => {
      program.life.onEnd(resolve);
      this.#options.clock.after(stopTimeoutMs, resolve);
    });
    await Promise.race([agent.end(), killed]);
    program.life.end();
  }

  /** Kills the agent. Until the next boot nothing starts it again, like a masked unit. */
  mask(boot: Boot): void {
    if (!this.#masked.has(boot)) this.#masked.set(boot, this.#options.clock.elapsed());
    this.kill(boot);
  }

  /** True if the monitor of the resource agent has found out by now that there is no agent. */
  isMissed(boot: Boot | undefined): boolean {
    const since = boot === undefined ? undefined : this.#masked.get(boot);
    return since !== undefined && this.#options.clock.elapsed() - since >= missedMs;
  }

  unmask(boot: Boot): void {
    this.#masked.delete(boot);
    this.start(boot);
  }

  /** Kills the agent, like the kernel when memory runs out. */
  kill(boot: Boot): void {
    this.#options.tell(boot.host, 'the agent is killed');
    this.#running.get(boot)?.program.life.end();
  }
}
