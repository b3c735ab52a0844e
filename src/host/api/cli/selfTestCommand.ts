import { setPriority } from 'node:os';
import type { Command } from 'commander';
import { MinimeError } from '../../../contract/errors.ts';
import { reportText, stepTitle, verdictOf } from '../../../contract/host-api/selfTest.ts';
import { printable } from '../../../contract/printable.ts';
import { readResult, type SelfTestResult } from '../../cluster/run-files/selfTest.ts';
import type { Host } from '../../host.ts';
import type { Runner } from '../../ports/runner.ts';
import type { Terminal } from './context.ts';
import { exitCodes } from './exitCodes.ts';
import { untilStopped } from './untilStopped.ts';

interface Context {
  host: Host;
  runner: Runner;
  terminal: Terminal;
  finish: (exitCode: number) => void;
}

const exitCodeOf = { passed: exitCodes.done, failed: exitCodes.failed, incomplete: exitCodes.partly };

export function addSelfTestCommand(program: Command, { host, runner, terminal, finish }: Context): void {
  const tell = (line: string): void => void terminal.error.write(`Self-test: ${printable(line)}\n`);
  const test = async (): Promise<SelfTestResult> => {
    // It loads all of backups, which no other command here waits for.
    const { runSelfTest } = await import('../../actions/self-test/runSelfTest.ts');
    // The agent passes on its high priority.
    setPriority(0);
    // The test goes on if the admin's connection is lost.
    process.on('SIGHUP', () => undefined);
    terminal.error.on('error', () => undefined);
    const result = await untilStopped((signal) => runSelfTest(host, { runner, signal, tell }));
    for (const { step, cause, remedy = '' } of result.failed)
      tell(`“${stepTitle(step)}” failed. ${cause} ${remedy}`);
    if (result.failed.length > 0) tell('The lines above may have names. The report without them follows.');
    return result;
  };
  program
    .command('self-test')
    .description(
      'back up, restore and migrate a tiny VM, and print a report without names; exits with 1 if a step failed, 6 if one was skipped',
    )
    .option('--last', 'only print the last report')
    .option('--json', 'the report, for programs')
    .action(async ({ last, json }: { last?: boolean; json?: boolean }) => {
      const { report } = (await (last === true ? readResult(host) : test())) ?? {};
      if (report === undefined)
        throw new MinimeError({
          kind: 'not-found',
          message: 'This host has not tested itself yet.',
          remedy: 'Run vmcl self-test.',
        });
      terminal.output.write(`${json === true ? JSON.stringify(report) : printable(reportText(report))}\n`);
      finish(exitCodeOf[verdictOf(report)]);
    });
}
