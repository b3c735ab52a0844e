import { Argument, type Command } from 'commander';
import { type HookPhase, hookPhases, isClosing } from '../../../../contract/backups/hooks.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { hostPaths } from '../../../../contract/hostPaths.ts';
import { useOf } from '../../../backup/hooks/repositoryUsers.ts';
import { runPhase } from '../../../backup/hooks/runPhase.ts';
import {
  jobVariables,
  outcomeVariables,
  type Variables,
  vmVariables,
} from '../../../backup/hooks/variables.ts';
import { readBackupSettings } from '../../../backup/schedule/settings.ts';
import { type Host, nodeNameOf } from '../../../host.ts';
import { exitCodes } from '../exitCodes.ts';
import { untilStopped } from '../untilStopped.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from './context.ts';

interface RunFlags extends JsonFlag {
  job?: string;
  vm?: string;
}

const none = `There are no hooks in ${hostPaths.backupHooks}.`;

/** `vmcl backup hooks …` */
export function addHookCommands(backup: Command, context: HostContext): void {
  const { host } = context;
  const hooks = backup
    .command('hooks')
    .description('the programs that this host runs before and after backups');

  hooks
    .command('list', { isDefault: true })
    .description('the files in the folder of hooks, and why one is not run')
    .option(...jsonOption)
    .action(async (flags: JsonFlag) => {
      const found = (await host.backupHooks?.list()) ?? [];
      const lines = found.map(
        ({ name, digest, refused }) => `${name}  ${digest ?? `is not run. ${refused}`}`,
      );
      answer(context, flags, found, found.length === 0 ? none : lines);
    });

  hooks
    .command('run')
    .description('run one phase of the hooks now, to try them, or to switch a repository on for a restore')
    .addArgument(new Argument('<phase>', 'what the hooks get as their argument').choices(hookPhases))
    .option('--job <name>', 'the job that they are told of; by default the first')
    .option('--vm <name>', 'for before-vm and after-vm: a VM of this host')
    .option(...jsonOption)
    .action(async (phase: HookPhase, flags: RunFlags) => {
      const variables = await variablesOf(host, phase, flags);
      const { backupHooks } = host;
      const reports =
        backupHooks === undefined
          ? []
          : await untilStopped((signal) => runPhase(backupHooks, phase, variables, { signal }));
      const lines = reports.flatMap(({ name, output, error }) => [
        error?.message ?? `The hook ${name} has succeeded.`,
        ...(output === '' ? [] : output.split('\n').map((line) => `  ${line}`)),
      ]);
      const exitCode = reports.some(({ error }) => error !== undefined) ? exitCodes.failed : exitCodes.done;
      answer(
        context,
        flags,
        reports,
        reports.length === 0 ? 'No hook was run: see "vmcl backup hooks list".' : lines,
        exitCode,
      );
    });
}

async function variablesOf(host: Host, phase: HookPhase, flags: RunFlags): Promise<Variables> {
  const { settings } = await readBackupSettings(host);
  const job = settings.jobs.find(({ name }) => name === (flags.job ?? name));
  if (job === undefined) {
    throw new MinimeError({
      kind: 'not-found',
      message: flags.job === undefined ? 'There is no backup job.' : `There is no backup job ${flags.job}.`,
      remedy: 'See "vmcl backup settings".',
    });
  }
  return {
    ...jobVariables(await nodeNameOf(host), job, settings),
    ...(phase.endsWith('vm') && vmVariables(await vmOf(host, flags.vm))),
    ...(isClosing(phase) && outcomeVariables({ result: 'done' })),
    ...(phase === 'after-job' && { BACKUP_IN_USE: await useOf(host, job.repository) }),
  };
}

async function vmOf(host: Host, wanted: string | undefined): Promise<{ name: string; uuid: string }> {
  const vm = (await host.hypervisor.vms()).find(({ name, uuid }) => wanted === name || wanted === uuid);
  if (vm !== undefined) return vm;
  throw new MinimeError({
    kind: wanted === undefined ? 'invalid-input' : 'not-found',
    message: wanted === undefined ? 'This phase is about one VM.' : `This host has no VM ${wanted}.`,
    remedy: 'Name a VM of this host with --vm.',
  });
}
