import { createInterface } from 'node:readline/promises';
import { Argument, type Command, InvalidArgumentError, Option } from 'commander';
import {
  type Leaving,
  longestPauseMinutes,
  type PauseStep,
  pauseSteps,
  siteStopLimitsS,
  theWitness,
  usualPauseMinutes,
  usualSiteStopS,
} from '../../../contract/cluster/pause.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { listed } from '../../../contract/listed.ts';
import { stateOf } from '../../../health/judge.ts';
import { selectClusters } from '../../../health/site/clusters.ts';
import { stopEstimateOf, stopFacts, withinOnBattery } from '../../../health/site/stopEstimate.ts';
import { estimateNotes, secondsText, tierText, upsText } from '../../../health/site/stopWords.ts';
import { pause } from '../../actions/pause/pause.ts';
import { stageInWords } from '../../actions/pause/problems.ts';
import { resume } from '../../actions/pause/resume.ts';
import { takeStep } from '../../actions/pause/steps.ts';
import { stopSite } from '../../actions/shutdown/stopSite.ts';
import { readHealth } from '../../agent/health/readHealth.ts';
import { allTold } from '../../cluster/history/note.ts';
import { setUps } from '../../cluster/policy/ups.ts';
import { readLeaving } from '../../cluster/run-files/siteStop.ts';
import { configOf, type Host } from '../../host.ts';
import { statusReader } from '../healthStatus.ts';
import { adminHere } from './admin.ts';
import type { Terminal } from './context.ts';
import { exitCodes } from './exitCodes.ts';
import { untilStopped } from './untilStopped.ts';

interface Context {
  host: Host;
  terminal: Terminal;
  finish: (exitCode: number) => void;
}

interface PauseFlags {
  minutes: number;
  without?: string[];
  withoutWitness?: boolean;
  by?: string;
  forChange?: boolean;
}

const wholeNumber =
  (least: number, most: number) =>
  (text: string): number => {
    const number = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    if (number >= least && number <= most) return number;
    throw new InvalidArgumentError(`Give a whole number from ${least} to ${most}.`);
  };

export function addPauseCommands(program: Command, { host, terminal, finish }: Context): void {
  const onProgress = (message: string): void => void terminal.output.write(`${message}\n`);
  const ha = program.command('ha').description('pause and resume high availability in the whole cluster');
  ha.command('pause')
    .description('make sure that no host is reset or fenced; VMs keep running, and nothing fails over')
    .option(
      '--minutes <number>',
      'after this time the pause is an error, which stops the ping',
      wholeNumber(1, longestPauseMinutes),
      usualPauseMinutes,
    )
    .option('--without <hosts...>', 'hosts that you know to be off; those that are fenced need not be named')
    .addOption(new Option('--by <admin>', 'who does it; given by the console').hideHelp())
    .addOption(new Option('--for-change', 'for a change of the cluster; given by the console').hideHelp())
    .action(async ({ minutes, without = [], by, forChange }: PauseFlags) => {
      const reason = forChange === true ? 'change' : 'admin';
      const wish = { reason, minutes, without, by: by ?? (await adminHere(host)) } as const;
      await untilStopped((signal) => pause(host, wish, { signal, onProgress }));
      onProgress('High availability is paused. End that with "vmcl ha resume".');
      await allTold(host);
      finish(exitCodes.done);
    });
  ha.command('resume')
    .description('end the pause, but only if all hosts see each other again')
    .option(
      '--without <hosts...>',
      'hosts that do not answer; their VMs fail over once they are fenced, or confirmed to be off',
    )
    .option('--without-witness', 'although the witness does not vote')
    .addOption(new Option('--by <admin>', 'who does it; given by the console').hideHelp())
    .addOption(
      new Option('--for-change', 'at the end of a change of the cluster; given by the console').hideHelp(),
    )
    .action(async ({ without = [], withoutWitness, by, forChange }: PauseFlags) => {
      const request = {
        without: withoutWitness === true ? [...without, theWitness] : without,
        by: by ?? (await adminHere(host)),
        isForChange: forChange,
      };
      const wasPaused = await untilStopped((signal) => resume(host, request, { signal, onProgress }));
      onProgress(wasPaused ? 'High availability is resumed.' : 'High availability is not paused.');
      await allTold(host);
      finish(exitCodes.done);
    });
  ha.command('step', { hidden: true })
    .description('take one step of a pause on this host alone; run by the console')
    .addArgument(new Argument('<step>').choices(pauseSteps))
    .action(async (step: PauseStep) => {
      await takeStep(host, step);
      finish(exitCodes.done);
    });
}

export function addSiteCommands(program: Command, { host, terminal, finish }: Context): void {
  const print = (text: string): void => void terminal.output.write(`${text}\n`);
  const site = program.command('site').description('the whole site');
  site
    .command('estimate')
    .description('say how long the site takes to stop, from the last shutdown of each VM that runs')
    .action(async () => {
      print((await estimateLines(host)).join('\n'));
      finish(exitCodes.done);
    });
  site
    .command('ups')
    .description('set the time that the UPS allows; it is a warning if the site takes longer to stop')
    .argument('<seconds>', 'from the order to stop until the power is cut, or "none"', (text) =>
      text === 'none' ? text : wholeNumber(siteStopLimitsS.least, siteStopLimitsS.most)(text),
    )
    .action(async (seconds: number | 'none') => {
      await setUps(host, seconds === 'none' ? undefined : seconds, await adminHere(host));
      print(seconds === 'none' ? 'The time of the UPS is removed.' : `The UPS allows ${seconds} s.`);
      await allTold(host);
      finish(exitCodes.done);
    });
  site
    .command('stop')
    .description(
      'shut all VMs down by their tiers, then power all hosts off; what ran starts at the next power-on',
    )
    .option(
      '--within <seconds>',
      'the hosts power off after this time at the latest; VMs that still run shortly before are forced off',
      wholeNumber(siteStopLimitsS.least, siteStopLimitsS.most),
      usualSiteStopS,
    )
    .option('--yes', 'do not ask; it asks only on a terminal')
    .action(async ({ within, yes = false }: { within: number; yes?: boolean }) => {
      if (!yes) await mustBeMeant(terminal);
      const { untold } = await stopSite(host, { withinS: within, by: await adminHere(host) });
      if (untold.length > 0)
        print(`No answer from ${listed(untold)}. Shut down by hand what still runs there.`);
      print(`The site shuts down within ${within} s. That goes on if you end this command.`);
      await untilDone(host, (leaving) => print(stageInWords(leaving)));
      finish(untold.length > 0 ? exitCodes.partly : exitCodes.done);
    });
}

async function estimateLines(host: Host): Promise<string[]> {
  const { clusterId: id, clusterName: name } = await configOf(host);
  const { reports } = await readHealth(host, { read: statusReader(host), withRoom: false });
  const state = stateOf(reports, { id, name });
  return selectClusters(state).flatMap((cluster) => {
    const estimate = stopEstimateOf(cluster, stopFacts(state));
    return [
      `The site takes about ${secondsText(estimate.totalS)} to stop.`,
      ...estimate.tiers.map((tier) => `  ${secondsText(tier.seconds).padStart(11)}  ${tierText(tier)}`),
      `  ${secondsText(estimate.hostsS).padStart(11)}  Last writes to replicas, and power-off`,
      ...estimateNotes(estimate),
      upsText(estimate),
      `To give all VMs their time, with a margin: vmcl site stop --within ${estimate.withinS}`,
      ...(estimate.upsS === undefined
        ? []
        : [`To be off before the UPS is: vmcl site stop --within ${withinOnBattery(estimate)}`]),
    ];
  });
}

/** A UPS gives the order without a terminal, and cannot be asked. */
async function mustBeMeant({ input, output }: Terminal): Promise<void> {
  if (!('isTTY' in input) || input.isTTY !== true) return;
  const lines = createInterface({ input, output });
  const question =
    'All VMs shut down, and all hosts power off. That cannot be called off. Type stop to confirm: ';
  const answer = await lines.question(question).finally(() => lines.close());
  if (answer.trim() !== 'stop')
    throw new MinimeError({ kind: 'invalid-input', message: 'Nothing was done.' });
}

/** Follows this host's part of the stop. */
async function untilDone(host: Host, onChange: (leaving: Leaving) => void): Promise<void> {
  for (let shown = ''; ; await host.clock.sleep(1000)) {
    const leaving = await readLeaving(host);
    if (leaving === undefined) return;
    const isKnown = leaving.stage !== 'vms' || leaving.running > 0;
    if (isKnown && stageInWords(leaving) !== shown) onChange(leaving);
    if (isKnown) shown = stageInWords(leaving);
    if (leaving.stage === 'done') return;
  }
}
