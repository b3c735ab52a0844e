import { MinimeError, toErrorInfo } from '../../../../src/contract/errors.ts';
import { type Finding } from '../../../../src/contract/finding.ts';
import { recentDenials, withDenials } from '../../../../src/provision/denials.ts';
import type { ExecResult } from '../../ssh/remoteHost.ts';
import { pause, throwIfAborted } from '../context.ts';
import { type Probe, probeOf } from '../facts/probe.ts';
import { isDone } from '../plan/assess.ts';
import type { CommandAction, FileAction, Step } from '../plan/step.ts';

const POLL_MS = 300;
/** Longest pause between two checks. */
const SLOWEST_POLL_MS = 1500;

/**
 * Executes one step, unless it is already done. Throws a MinimeError that names the host. `onLine` receives
 * the output of the command.
 */
export async function applyStep(
  step: Step,
  signal: AbortSignal,
  onLine: (line: string) => void,
  onFinding: (finding: Finding) => void,
): Promise<'done' | 'unchanged'> {
  const { node, action } = step;
  const probe = probeOf(node.remote, signal);
  const readFile = (path: string) => node.remote.readFile(path, { signal });
  const began = Date.now();
  try {
    throwIfAborted(signal);
    if (await isDone(step, probe, readFile)) return 'unchanged';
    if (action.kind === 'file') await writeFile(step, action, probe, signal);
    else await runCommand(step, action, probe, signal, onLine, onFinding);
    return 'done';
  } catch (error) {
    const info = await withDenials(toErrorInfo(error), () =>
      recentDenials((...argv) => probe.exec(...argv), Date.now() - began),
    );
    throw new MinimeError({ ...info, host: node.name }, { cause: error });
  }
}

async function writeFile(step: Step, file: FileAction, probe: Probe, signal: AbortSignal): Promise<void> {
  await file.guard?.(probe);
  if (file.bytes === null) throw new RangeError(`${file.path} has no content yet.`);
  await step.node.remote.writeFile(file.path, file.bytes, { mode: file.mode, signal });
}

async function runCommand(
  step: Step,
  command: CommandAction,
  probe: Probe,
  signal: AbortSignal,
  onLine: (line: string) => void,
  onFinding: (finding: Finding) => void,
): Promise<void> {
  await command.guard?.(probe);
  const stdin = (await command.input?.(signal, onLine)) ?? command.stdin;
  const interruptible = command.interruptible ?? true;
  const run = async (): Promise<ExecResult> => {
    const result = await step.node.remote.exec(command.argv, {
      asRoot: true,
      ...(stdin === undefined ? {} : { stdin }),
      ...(interruptible ? { signal } : {}),
      ...(command.timeoutMs === undefined ? {} : { timeoutMs: command.timeoutMs }),
      onLine,
    });
    if (result.code === 0 || command.mayFail === true) return result;
    const { stdout, stderr, code } = result;
    // apt passes the errors of dpkg to its standard output.
    const reason = command.reason?.(stderr + stdout);
    if (reason !== undefined) throw failed(step, stdout + stderr, reason);
    throw failed(step, stderr || stdout, `${programOf(command.argv)} ended with code ${code}.`);
  };
  let result = await run();
  for (const finding of command.findings?.(result.stderr) ?? []) onFinding(finding);
  throwIfAborted(signal);
  if (command.verify === false) return;
  const deadline = Date.now() + (command.wait?.timeoutMs ?? 0);
  for (let poll = POLL_MS; !(await command.done(probe)); poll = Math.min(poll * 1.3, SLOWEST_POLL_MS)) {
    if (Date.now() >= deadline) {
      const pending = await command.wait?.pending?.(probe);
      throw failed(
        step,
        pending ?? (result.stderr || result.stdout),
        pending?.split('\n')[0] ?? 'It had no effect.',
      );
    }
    const reason = await command.wait?.failedForGood?.(probe);
    if (reason !== undefined) throw failed(step, reason, reason.split('\n')[0] ?? reason);
    await pause(poll, signal);
    if (command.wait?.again === true) result = await run();
  }
}

/** In `env A=b program`, the program is `program`. */
function programOf([first = '', ...rest]: readonly string[]): string {
  return (first === 'env' ? rest.find((word) => !word.includes('=')) : first) ?? first;
}

function failed(step: Step, output: string, cause: string): MinimeError {
  const lines = output.trim().split('\n');
  return new MinimeError({
    kind: 'tool-failed',
    host: step.node.name,
    message: `“${step.title}” failed on ${step.node.name}.`,
    cause: lines.length === 1 && lines[0] !== '' ? `${lines[0] ?? ''}` : cause,
    remedy: 'Remove the cause, then start the operation again: what is done already stays as it is.',
    details: output.slice(-8000),
  });
}
