import { MinimeError } from '../../../../contract/errors.ts';
import { type Board, boardSchema } from '../../../../contract/vmware/board.ts';
import type { Runner, RunResult } from '../../../ports/runner.ts';

const timeoutsMs = { status: 60_000, off: 120_000 };

/** An agent trims each line, and then removes one pair of quotes. */
const kept = (value: string): string => (/^["\s]|\s$/.test(value) ? `"${value}"` : value);

async function ask(
  runner: Runner,
  board: Board,
  action: 'status' | 'off',
  signal: AbortSignal | undefined,
): Promise<RunResult> {
  if (!boardSchema.safeParse(board).success)
    throw new MinimeError({
      kind: 'invalid-input',
      message: 'The settings of a management board are not valid.',
      remedy: 'Enter them again.',
    });
  const { agent, address, port, user, password, options } = board;
  const parameters = {
    ...options,
    ip: address,
    ...(port === undefined ? {} : { ipport: String(port) }),
    username: user,
    password,
    action,
  };
  const input = Object.entries(parameters)
    .map(([name, value]) => `${name}=${kept(value)}\n`)
    .join('');
  return await runner.run([agent], { input, signal, timeoutMs: timeoutsMs[action] });
}

function failed(message: string, { password }: Board, { stdout, stderr }: RunResult): MinimeError {
  const said = (stderr.trim() || stdout.trim()).split('\n').at(-1) ?? '';
  return new MinimeError({
    kind: 'tool-failed',
    message,
    ...(said === ''
      ? {}
      : { cause: (password === '' ? said : said.replaceAll(password, '***')).slice(0, 500) }),
    remedy: 'Check the address of the board, its account, and the network to it.',
  });
}

export async function powerStatus(runner: Runner, board: Board, signal?: AbortSignal): Promise<'on' | 'off'> {
  const result = await ask(runner, board, 'status', signal);
  if (result.code === 0 && /^Status: ON\b/im.test(result.stdout)) return 'on';
  // The exit code alone is also that of wrong arguments.
  if (result.code === 2 && /^Status: OFF\b/im.test(result.stdout)) return 'off';
  throw failed(
    `The management board at ${board.address} does not say whether its host is on.`,
    board,
    result,
  );
}

export async function fence(runner: Runner, board: Board, signal: AbortSignal): Promise<void> {
  const result = await ask(runner, board, 'off', signal);
  if ((await powerStatus(runner, board, signal)) === 'on')
    throw failed(`The management board at ${board.address} has not switched its host off.`, board, result);
}
