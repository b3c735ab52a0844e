import { resolve } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { toErrorInfo } from '../../../contract/errors.ts';
import { withTimeout } from '../../../util/time.ts';
import { readHealth } from '../../agent/health/readHealth.ts';
import { configOf, type Host } from '../../host.ts';
import { statusReader } from '../healthStatus.ts';
import { alertRules } from '../monitoring/alertRules.ts';
import { pluginCodes } from '../monitoring/pluginCodes.ts';
import { pluginDetails, pluginLine, type Verdict, verdictOf } from '../monitoring/pluginOutput.ts';
import { defaultTextfileFolder, readMetrics, startTextfile, stopTextfile } from '../monitoring/textfile.ts';
import type { Terminal } from './context.ts';
import { exitCodes, reasonOf } from './exitCodes.ts';

type Finish = (exitCode: number) => void;

const metricsLimitMs = 60_000;
const agentLimitMs = 10_000;
const longestTimeoutS = 3600;

const whereItHangs = 'Run vmcl status, and check the storage and libvirt.';

export function addMetrics(program: Command, host: Host, finish: Finish, { output }: Terminal): void {
  const inTime = <T>(work: Promise<T>): Promise<T> =>
    withTimeout(work, metricsLimitMs, { remedy: whereItHangs });
  const answer = async (options: { textfile?: string | false; alertRules?: boolean }): Promise<string> => {
    if (options.alertRules === true) return alertRules;
    if (options.textfile === undefined) return await inTime(readMetrics(host));
    if (options.textfile === false) {
      await stopTextfile(host);
      return 'The agent keeps no file of metrics.\n';
    }
    const file = await inTime(startTextfile(host, options.textfile));
    return `Wrote ${file}. The agent renews it every two minutes.\n`;
  };
  program
    .command('metrics')
    .description("the state of this host in Prometheus' text format")
    .addOption(
      new Option('--textfile [folder]', "have the agent keep it in node_exporter's textfile folder")
        .preset(defaultTextfileFolder)
        .argParser(folderOf),
    )
    .option('--no-textfile', 'stop that, and remove the file')
    .addOption(new Option('--alert-rules', 'print alert rules for Prometheus instead').conflicts('textfile'))
    .action(async (options: Parameters<typeof answer>[0]) => {
      output.write(await answer(options));
      finish(exitCodes.done);
    });
}

/** An unset shell variable must not choose the current folder. */
function folderOf(text: string): string {
  if (text.trim() === '') throw new InvalidArgumentError('Name a folder.');
  return resolve(text);
}

function secondsOf(text: string): number {
  const seconds = /^\d+s?$/.test(text) ? Number.parseInt(text, 10) : 0;
  if (seconds >= 1 && seconds <= longestTimeoutS) return seconds;
  throw new InvalidArgumentError(`Enter whole seconds from 1 to ${longestTimeoutS}.`);
}

async function judge(host: Host, limitMs: number): Promise<Verdict> {
  // A host without Minime has no problems, but is not OK.
  await configOf(host);
  const read = statusReader(host, undefined, Math.min(agentLimitMs, limitMs / 2));
  const judged = await readHealth(host, { read, askMs: (limitMs * 2) / 3 });
  return { ...verdictOf(judged), details: pluginDetails(judged) };
}

function unknown(error: unknown): Verdict {
  const isDenied = (error as NodeJS.ErrnoException).code === 'EACCES';
  const text = isDenied ? 'vmcl check needs root rights. Run it with sudo.' : reasonOf(toErrorInfo(error));
  return { state: 'UNKNOWN', text };
}

/** Whatever goes wrong, a plugin prints one line on standard output. `runProgram` sets the code of wrong usage. */
export function addCheck(program: Command, host: Host, finish: Finish, { output }: Terminal): void {
  // `program.command` would share its output settings with all other commands.
  const check = new Command('check');
  program.addCommand(check);
  check
    .description(
      'check all that the Overview shows, as a Nagios plugin, with exit codes of its own: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN',
    )
    .option('-t, --timeout <seconds>', 'report UNKNOWN after this time', secondsOf, 30)
    .option('-v, --verbose', 'add a line for each problem, with its cause and remedy')
    .configureOutput({
      writeOut: (text) => void output.write(text),
      outputError: (text) =>
        void output.write(pluginLine({ state: 'UNKNOWN', text: `${text} Usage: vmcl check [-t SECONDS]` })),
    })
    .action(async ({ timeout, verbose }: { timeout: number; verbose?: boolean }) => {
      const limitMs = timeout * 1000;
      const verdict = await withTimeout(judge(host, limitMs), limitMs, { remedy: whereItHangs }).catch(
        unknown,
      );
      output.write(`${pluginLine(verdict)}${verbose === true ? (verdict.details ?? '') : ''}`);
      finish(pluginCodes[verdict.state]);
    });
}
