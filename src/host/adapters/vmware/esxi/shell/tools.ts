import { createHash, randomBytes } from 'node:crypto';
import { commandOf, type RunOptions, type Shell } from '../../ssh/shell.ts';
import { cannot, type Outcome } from './output.ts';

/** All that Minime ever asks of `vim-cmd`. Nothing here deletes the files of a VM, or snapshots wholesale. */
type Verb =
  | 'solo/registervm'
  | 'hostsvc/datastore/refresh'
  | `vmsvc/${'unregister' | 'reload' | 'message' | 'power.on' | 'power.off' | 'power.shutdown' | 'power.getstate'}`
  | `vmsvc/snapshot.${'create' | 'remove'}`
  | `vimsvc/auth/${'role_add' | 'role_remove' | 'entity_permission_add' | 'entity_permission_remove'}`
  | `hostsvc/autostartmanager/${'update_autostartentry' | 'enable_autostart'}`;

export const vimCmd = (verb: Verb, ...given: string[]): string => commandOf('vim-cmd', verb, ...given);

export async function outcomeOf(shell: Shell, script: string, options?: RunOptions): Promise<Outcome> {
  const { code, stdout, stderr } = await shell.run(script, options);
  return { code, said: `${stdout.toString()}\n${stderr}`.trim() };
}

/** A command that goes on without its caller, and takes up no channel meanwhile. */
export interface Job {
  /** `code` is undefined while it runs. `waitMs`: the host waits about so long for its end, which takes up a channel. */
  poll(waitMs?: number): Promise<{ code: number | undefined; said: string }>;
  kill(): Promise<void>;
  /** Removes its output from the host. Never rejects. */
  forget(): Promise<void>;
}

const lookMs = 25;
const ending = /\nminime-exit (\d{1,3})\n$/;

/** Jobs keep their output and process ID in `/tmp`, so that no ID outlives a boot. */
export class Jobs {
  readonly #shell: Shell;
  readonly #prefix: string;

  constructor(shell: Shell, ownPrefix: string) {
    this.#shell = shell;
    this.#prefix = ownPrefix;
  }

  /** `group`: by which any process can end it. */
  async start(command: string, group = ''): Promise<Job> {
    const path = `${this.#pathOf(group)}-${randomBytes(6).toString('hex')}`;
    const job = `${command} & echo $! >${path}.pid; wait $!; printf '\\nminime-exit %s\\n' $?; rm -f ${path}.pid`;
    const { code, said } = await outcomeOf(
      this.#shell,
      `trap '' HUP; : >${path}.pid && : >${path} || exit; (${job}) >>${path} 2>&1 </dev/null &`,
    );
    if (code !== 0) throw cannot(this.#shell.name, 'write to its /tmp', said);
    return {
      poll: async (waitMs = 0) => {
        const wait = `n=${Math.ceil(waitMs / lookMs)}; while [ $n -gt 0 ] && [ -e ${path}.pid ] && usleep ${lookMs * 1000}; do n=$((n - 1)); done`;
        const { code: failed, stdout, stderr } = await this.#shell.run(`${wait}; cat ${path}`);
        if (failed !== 0)
          throw cannot(
            this.#shell.name,
            'say how a command has ended, maybe after a restart',
            stderr,
            'unreachable',
          );
        const exit = ending.exec(stdout.toString())?.[1];
        return {
          code: exit === undefined ? undefined : Number(exit),
          said: stdout.toString().replace(ending, ''),
        };
      },
      kill: () => this.#kill(path),
      forget: async () => {
        await this.#shell.run(`rm -f ${path}`).catch(() => undefined);
      },
    };
  }

  /** Resolves once they have ended. */
  killGroup(group: string): Promise<void> {
    return this.#kill(`${this.#pathOf(group)}-*`);
  }

  async #kill(paths: string): Promise<void> {
    const { code, said } = await outcomeOf(
      this.#shell,
      `for file in ${paths}.pid; do
        tries=0
        while [ -e $file ] && [ $tries -lt 30 ]; do
          pid=$(cat $file)
          if [ -n "$pid" ]; then kill $pid || break; fi
          tries=$((tries + 1)); sleep 1
        done
        [ $tries -lt 30 ] || exit 1
      done
      rm -f ${paths} ${paths}.pid`,
    );
    if (code !== 0) throw cannot(this.#shell.name, 'end a clone', said, 'busy');
  }

  #pathOf(group: string): string {
    return `/tmp/${this.#prefix}${createHash('sha256').update(group).digest('hex').slice(0, 12)}`;
  }
}
