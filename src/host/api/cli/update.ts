import type { Command } from 'commander';
import {
  type HostUpdatePreview,
  leftText,
  obstaclesOf,
  type UpdatePreview,
  type UpdateRun,
  updateSteps,
  vmsToStop,
} from '../../../contract/cluster/update.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { printable } from '../../../contract/printable.ts';
import { count, firstOf } from '../../../util/words.ts';
import { beginUpdate, cancelUpdate, continueUpdate, mustNotBeOpen } from '../../actions/update/calls.ts';
import { previewUpdate } from '../../actions/update/preview.ts';
import { fetchRun } from '../../actions/update/turn.ts';
import { allTold } from '../../cluster/history/note.ts';
import { configOf, type Host } from '../../host.ts';
import { adminHere } from './admin.ts';
import type { Terminal } from './context.ts';
import { exitCodes, reasonOf } from './exitCodes.ts';

interface Context {
  host: Host;
  terminal: Terminal;
  finish: (exitCode: number) => void;
}

interface Flags {
  json?: boolean;
  wait?: boolean;
  yes?: boolean;
  alwaysReboot?: true;
  shutDown?: string[];
}

const rebootHelp = 'reboot every host, also one without updates';
const waitHelp = 'follow the run until it ends, or until this host reboots; exits with 1 if it stops';
const jsonHelp = 'the run, for programs';

export function addUpdateCommands(program: Command, { host, terminal, finish }: Context): void {
  const print = (lines: readonly string[]): void =>
    void terminal.output.write(`${lines.map((line) => printable(line)).join('\n')}\n`);
  const printJson = (value: unknown): void => void terminal.output.write(`${JSON.stringify(value)}\n`);
  const report = async (begun: UpdateRun, { json, wait }: Flags, whileRunning: number): Promise<void> => {
    const run = wait === true ? await follow(host, begun, json === true ? () => undefined : print) : begun;
    if (json === true) printJson(run);
    else print(runLines(run));
    await allTold(host);
    finish(
      run.state === 'running' ? whileRunning : run.state === 'stopped' ? exitCodes.failed : exitCodes.done,
    );
  };

  const update = program
    .command('update')
    .description('update the packages of all hosts, one after the other');
  update
    .command('preview', { isDefault: true })
    .description(
      'fetch the package lists, and say what an update would do; exits with 4 if it could not begin',
    )
    .option('--always-reboot', rebootHelp)
    .option('--json', 'all of it, for programs')
    .action(async ({ json, alwaysReboot }: Flags) => {
      const preview = await previewUpdate(host, { alwaysReboot });
      if (json === true) printJson(preview);
      else print(previewLines(preview));
      finish(obstaclesOf(preview).length > 0 ? exitCodes.refused : exitCodes.done);
    });
  update
    .command('begin')
    .description(
      'begin it, unless it runs already or no host needs it; exits with 4 if it is refused, or the last one is still open',
    )
    .option('--yes', 'confirm it; without this, nothing begins')
    .option(
      '--shut-down <vms...>',
      'the VMs (name or uuid) that may be shut down, if they cannot be migrated',
    )
    .option('--always-reboot', rebootHelp)
    .option('--wait', waitHelp)
    .option('--json', 'the run, for programs; null if no host needs an update')
    .action(async (flags: Flags) => {
      const { alwaysReboot, shutDown = [] } = flags;
      if (flags.yes !== true)
        throw new MinimeError({
          kind: 'invalid-input',
          message: 'Nothing was done.',
          remedy: 'See what would happen with "vmcl update preview", then add --yes.',
        });
      const last = await lastRun(host);
      if (last?.state === 'running') return await report(last, flags, exitCodes.done);
      mustNotBeOpen(last);
      const preview = await previewUpdate(host, { alwaysReboot });
      // Only this preview has fetched the lists, so the order would not see a mirror that fails.
      const [obstacle] = obstaclesOf(preview);
      if (obstacle !== undefined) throw new MinimeError({ ...obstacle, kind: 'conflict' });
      if (preview.hosts.every(({ isSkipped }) => isSkipped)) {
        if (flags.json === true) printJson(null);
        else print(['No host needs an update or a reboot.']);
        return finish(exitCodes.done);
      }
      const mayStop = agreedStops(preview, shutDown);
      const run = await beginUpdate(host, { alwaysReboot, mayStop, by: await adminHere(host) });
      await report(run, flags, exitCodes.done);
    });
  update
    .command('status')
    .description('the last run; exits with 7 while it runs, 1 if it has stopped, 3 if there was none')
    .option('--wait', waitHelp)
    .option('--json', jsonHelp)
    .action(async (flags: Flags) => await report(await existingRun(host), flags, exitCodes.busy));
  update
    .command('continue')
    .description('go on with a run that has stopped; exits with 4 if that is not safe yet')
    .option('--wait', waitHelp)
    .option('--json', jsonHelp)
    .action(async (flags: Flags) => {
      const about = { id: (await existingRun(host)).id, by: await adminHere(host) };
      await report(await continueUpdate(host, about), flags, exitCodes.done);
    });
  update
    .command('cancel')
    .description('close the run; a host that is installing finishes its turn first')
    .option('--wait', waitHelp)
    .option('--json', jsonHelp)
    .action(async (flags: Flags) => {
      const about = { id: (await existingRun(host)).id, by: await adminHere(host) };
      await report(await cancelUpdate(host, about), flags, exitCodes.done);
    });
}

/** `--yes` alone stops no VM: a script has not read the preview. */
function agreedStops(preview: UpdatePreview, named: readonly string[]): string[] {
  const isNamed = ({ uuid, name }: { uuid: string; name: string }): boolean =>
    named.includes(uuid) || named.includes(name);
  const unnamed = vmsToStop(preview).filter((vm) => !isNamed(vm));
  if (unnamed.length === 0) return vmsToStop(preview).map(({ uuid }) => uuid);
  const names = unnamed.map(({ name }) => name);
  throw new MinimeError({
    kind: 'conflict',
    message: `The update would have to shut down ${firstOf(names, 20)}.`,
    cause: unnamed[0]?.reason,
    remedy: 'If that is all right, name each of these VMs after --shut-down.',
  });
}

async function lastRun(host: Host): Promise<UpdateRun | null> {
  const { nodeName } = await configOf(host);
  const run = await fetchRun(host, nodeName);
  if (run !== undefined) return run;
  throw new MinimeError({
    kind: 'busy',
    message: 'No host can say how far the update is.',
    cause: 'The cluster has no quorum, or high availability is paused.',
    remedy: 'See "vmcl status".',
  });
}

async function existingRun(host: Host): Promise<UpdateRun> {
  const run = await lastRun(host);
  if (run !== null) return run;
  throw new MinimeError({
    kind: 'not-found',
    message: 'The hosts have never been updated by Minime.',
    remedy: 'See "vmcl update preview".',
  });
}

async function follow(host: Host, begun: UpdateRun, print: (lines: string[]) => void): Promise<UpdateRun> {
  const { nodeName } = await configOf(host);
  let [run, shown] = [begun, [] as string[]];
  while (run.state === 'running') {
    const [before, lines] = [shown, runLines(run)];
    const news = lines.filter((line) => !before.includes(line));
    if (news.length > 0) print(news);
    shown = lines;
    await host.clock.sleep(2000);
    run = (await fetchRun(host, nodeName)) ?? run;
  }
  return run;
}

const stateTexts: Record<UpdateRun['state'], string> = {
  running: 'The update is running. It goes on if you end this command.',
  stopped: 'The update has stopped.',
  done: 'All hosts are updated.',
  closed: 'The update was closed before its end.',
};

function runLines({ state, hosts, failure, isCancelled }: UpdateRun): string[] {
  return [
    isCancelled === true && state === 'running'
      ? 'The update ends after the turn of this host.'
      : stateTexts[state],
    ...hosts.map((entry) =>
      state === 'running'
        ? `  ${entry.host}: ${updateSteps[entry.step]}. ${entry.detail ?? ''}`.trimEnd()
        : `  ${leftText(entry)}`,
    ),
    ...(failure === undefined ? [] : [reasonOf(failure)]),
    ...(state === 'stopped'
      ? ['Then run "vmcl update continue", or close it with "vmcl update cancel".']
      : []),
  ];
}

const rebootTexts: Record<HostUpdatePreview['reboot'], string> = {
  no: 'no reboot expected',
  expected: 'a reboot',
  pending: 'a reboot that is due already',
};

function previewLines(preview: UpdatePreview): string[] {
  const linesOf = ({
    host,
    count: updates,
    packages,
    heldBack,
    reboot,
    isSkipped,
    isUnproved,
    vms,
    obstacles,
  }: HostUpdatePreview): string[] => {
    const held = heldBack === undefined ? [] : [`  Held back: ${firstOf(heldBack, 20)}.`];
    if (isSkipped) return [`${host}: nothing to do.`, ...held];
    if (updates === 0 && reboot === 'no' && obstacles.length > 0) return [`${host}: see below.`];
    return [
      `${host}: ${count(updates, 'update')}, ${rebootTexts[reboot]}.`,
      ...(isUnproved === true
        ? ['  Its last updates have not proved themselves, so it is tested again.']
        : []),
      ...packages.map(
        ({ name, from, to, security }) =>
          `  ${name} ${from === undefined ? '' : `${from} -> `}${to}${security === true ? ' (security)' : ''}`,
      ),
      ...held,
      ...vms.map(({ name, to, reason = '' }) =>
        to === undefined
          ? `  ${name} is shut down meanwhile. ${reason}`
          : `  ${name} moves to ${to} meanwhile.`,
      ),
    ];
  };
  return [
    ...preview.hosts.flatMap(linesOf),
    ...obstaclesOf(preview).map((obstacle) => `In the way: ${reasonOf(obstacle)}`),
  ];
}
