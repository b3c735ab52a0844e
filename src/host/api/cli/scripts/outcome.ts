import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { answer, type HostContext, type JsonFlag } from '../backup/context.ts';
import { exitCodeOf, exitCodes, reasonOf } from '../exitCodes.ts';

/** What a command prints with `--json`. It fills this in as it goes, so that it is also true after an error. */
export interface Outcome {
  changed: boolean;
  host?: string;
  revision?: number;
  vms?: VmOutcome[];
}

export interface VmOutcome {
  uuid: string;
  name: string;
  /** Where it is afterwards. */
  host: string;
  changed: boolean;
  /** Why it is not as the command wants it. */
  problem?: ErrorInfo | undefined;
}

export interface Ending {
  lines: readonly string[];
  /** Done by default. */
  exitCode?: number;
}

/** A host that does not answer is worth another try, and a script must be able to tell that from a defect. */
const codeOf = ({ kind }: ErrorInfo): number => (kind === 'unreachable' ? exitCodes.busy : exitCodeOf(kind));

/** If nothing has worked, the first problem gives the exit code. */
export function exitCodeOfVms(vms: readonly VmOutcome[]): number {
  const [first] = vms.flatMap(({ problem }) => problem ?? []);
  if (first === undefined) return exitCodes.done;
  return vms.some(({ changed, problem }) => changed || problem === undefined)
    ? exitCodes.partly
    : codeOf(first);
}

/** Runs a command that changes something. With `--json`, it prints exactly one document, also after an error. */
export async function withOutcome(
  context: HostContext,
  flags: JsonFlag,
  work: (outcome: Outcome) => Promise<Ending>,
): Promise<void> {
  const outcome: Outcome = { changed: false };
  const complain = (info: ErrorInfo, subject = ''): void =>
    void context.terminal.error.write(`${subject}${reasonOf(info)}\n`);
  try {
    const { lines, exitCode } = await work(outcome);
    for (const { name, problem } of outcome.vms ?? [])
      if (problem !== undefined) complain(problem, problem.message.includes(name) ? '' : `${name}: `);
    answer(context, flags, outcome, lines, exitCode);
  } catch (thrown) {
    const error = toErrorInfo(thrown);
    if (!(thrown instanceof MinimeError)) context.host.log.error({ details: error.details }, error.message);
    complain(error);
    answer(context, flags, { ...outcome, error }, [], codeOf(error));
  }
}
