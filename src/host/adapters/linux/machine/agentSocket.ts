import { rm } from 'node:fs/promises';
import { createConnection, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Login } from '../../../../contract/host-api/adminCall.ts';
import type { Host } from '../../../host.ts';

/** In a folder that only root can write to. */
const agentSocket = '/run/minime/agent.sock';

/** The agent may be starting or restarting. */
const startingMs = 15_000;
const retryMs = 200;
const longestLine = 1000;
const done = 'done';

/**
 * The first word of each command that other processes of this host can give to the agent. An argument may
 * follow.
 */
const commands = {
  startMoves: 'start-moves',
  cancelMoves: 'cancel-moves',
  startOwnVms: 'start-own-vms',
  startVmsOf: 'start-vms-of',
  lookAtBackups: 'look-at-backups',
  cancelBackupTask: 'cancel-backup-task',
  stopWithSite: 'stop-with-site',
  leave: 'leave',
} satisfies Record<keyof AgentCommands, string>;
export type AgentCommands = Host['agent'] & { leave(): Promise<void> };

/** The agent, for all processes but its own. */
export const agentBySocket = Object.fromEntries(
  Object.entries(commands).map(([method, word]) => [
    method,
    (...given: string[]) => commandAgent([word, ...given].join(' ')),
  ]),
) as unknown as AgentCommands;

/** The other end of `agentBySocket`. */
export async function carryOut(agent: AgentCommands, command: string): Promise<void> {
  const [word, ...rest] = command.split(' ');
  const method = (Object.keys(commands) as (keyof AgentCommands)[]).find((each) => commands[each] === word);
  if (method === undefined)
    throw new MinimeError({
      kind: 'invalid-input',
      message: `The agent does not know the order ${command}.`,
    });
  await agent[method](rest.join(' '));
}

/**
 * Whose console the relay has connected. Undefined if `asked` is no request to serve one. The relay of an earlier
 * release names no account.
 */
export function loginOfRelay(asked: string): Login | undefined {
  const found = /^serve(?: --account (\S{1,100})(?: --from (\S{1,100}))?)?$/.exec(asked);
  return found === null ? undefined : { account: found[1] ?? 'unknown', from: found[2] };
}

export interface AgentHandlers {
  /** If this rejects, the process that gave the command gets the message. */
  handleCommand: (command: string) => Promise<void>;
  /**
   * Returns a handler for the rest of the stream, which resolves when the conversation is over. Undefined if
   * `asked` is a command.
   */
  openConversation: (asked: string) => ((socket: Socket) => Promise<void>) | undefined;
}

/**
 * Handles each connection according to its first line. `close` disconnects everyone, and resolves when all
 * conversations are over.
 */
export async function listen(
  { handleCommand: obey, openConversation: converse }: AgentHandlers,
  path = agentSocket,
): Promise<{ close(): Promise<void> }> {
  // An agent that was killed leaves its socket behind.
  await rm(path, { force: true });
  const conversations = new Map<Socket, Promise<void>>();
  const server = createServer((socket) => {
    // We carry out a command even if the process that gave it is gone.
    socket.on('error', () => undefined);
    void readLine(socket).then(async (asked) => {
      if (asked === undefined) return;
      const talk = converse(asked);
      if (talk !== undefined) {
        const over = talk(socket).finally(() => {
          conversations.delete(socket);
          socket.destroy();
        });
        conversations.set(socket, over);
        return;
      }
      const answer = await obey(asked).then(
        () => done,
        (error: unknown) => String((error as Error).message).replaceAll('\n', ' '),
      );
      socket.end(`${answer}\n`);
    });
  });
  const umask = process.umask(0o177);
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(path, resolve);
    });
  } finally {
    process.umask(umask);
  }
  return {
    close: async () => {
      server.close();
      for (const socket of conversations.keys()) socket.destroy();
      await Promise.allSettled(conversations.values());
    },
  };
}

/**
 * Has the agent of this host carry out a command, and waits until it is done, however long that takes. If the
 * agent dies meanwhile, we ask its successor. Rejects if the agent refuses, or if there is none.
 */
export async function commandAgent(command: string, path = agentSocket): Promise<void> {
  let deadline = performance.now() + startingMs;
  for (;;) {
    const answer = await ask(command, path);
    if (answer === done) return;
    if (answer === 'lost') deadline = performance.now() + startingMs;
    else if (answer !== 'absent') throw new MinimeError({ kind: 'tool-failed', message: answer.refusal });
    if (performance.now() > deadline) throw noAgent();
    await sleep(retryMs);
  }
}

async function ask(
  command: string,
  path: string,
): Promise<typeof done | 'absent' | 'lost' | { refusal: string }> {
  const socket = createConnection(path);
  const connected = await new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.once('error', () => resolve(false));
  });
  if (!connected) return 'absent';
  socket.on('error', () => undefined);
  socket.write(`${command}\n`);
  const answer = await readLine(socket);
  socket.destroy();
  if (answer === undefined) return 'lost';
  return answer === done ? done : { refusal: answer };
}

/**
 * Undefined if the stream ends before the first line is complete. Data after the line stays in the stream.
 */
function readLine(socket: Socket): Promise<string | undefined> {
  let seen = Buffer.alloc(0);
  return new Promise((resolve) => {
    const settle = (line: string | undefined): void => {
      socket.off('readable', read);
      socket.off('close', onClose);
      resolve(line);
    };
    const onClose = (): void => settle(undefined);
    const read = (): void => {
      for (;;) {
        const chunk = socket.read() as Buffer | null;
        if (chunk === null) return;
        seen = Buffer.concat([seen, chunk]);
        const end = seen.indexOf('\n');
        if (end >= 0) {
          if (seen.length > end + 1) socket.unshift(seen.subarray(end + 1));
          settle(seen.toString('utf8', 0, end));
          return;
        }
        if (seen.length > longestLine) {
          socket.destroy();
          return;
        }
      }
    };
    socket.on('readable', read);
    socket.on('close', onClose);
  });
}

const noAgent = (): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: 'The agent of Minime does not run on this host.',
    remedy: 'Look at systemctl status minime-agent.',
  });
