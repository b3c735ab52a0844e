import { firstOf } from '../../util/words.ts';
import { assumedS, isTooSlow, type StopEstimate, type StoppingTier } from './stopEstimate.ts';

/* The estimate of a stop of the site in words, which the console and `vmcl` share. */

const mostNamed = 5;

/** "45 s", "2 min", "2 min 5 s". */
export function secondsText(seconds: number): string {
  const [minutes, rest] = [Math.floor(seconds / 60), Math.round(seconds % 60)];
  if (minutes === 0) return `${rest} s`;
  return rest === 0 ? `${minutes} min` : `${minutes} min ${rest} s`;
}

export const tierText = ({ name, vms }: StoppingTier, most = mostNamed): string =>
  `Tier ${name}: ${firstOf(
    vms.map((vm) => vm.name),
    most,
  )}`;

export function upsText(estimate: StopEstimate): string {
  const { upsS, totalS } = estimate;
  if (upsS === undefined) return 'The time that the UPS allows is not set.';
  const rest = isTooSlow(estimate)
    ? `which is ${secondsText(totalS - upsS)} too little`
    : `which leaves ${secondsText(upsS - totalS)}`;
  return `The UPS allows ${secondsText(upsS)}, ${rest}.`;
}

/** What the estimate only assumes, and what it leaves out. */
export function estimateNotes({ tiers, areHostsMeasured, unseen }: StopEstimate): string[] {
  const vms = tiers.flatMap((tier) => tier.vms);
  const unmeasured = vms.filter(({ last }) => last === undefined).map(({ name }) => name);
  const unfinished = vms.flatMap(({ name, last }) =>
    last === undefined || last.outcome === 'off'
      ? []
      : `${name} (${last.outcome === 'forced' ? 'forced off' : 'still ran'} after ${secondsText(last.seconds)})`,
  );
  const about = (names: string[], text: (named: string) => string): string[] =>
    names.length === 0 ? [] : [text(firstOf(names, mostNamed))];
  return [
    ...about(
      unfinished,
      (named) =>
        `Did not shut down last time: ${named}. Each counts with its longest known time, and at least ${assumedS.vm} s. It may need more.`,
    ),
    ...about(
      unmeasured,
      (named) =>
        `Never measured: ${named}. ${assumedS.vm} s are assumed for each. To measure a VM, shut it down with Minime.`,
    ),
    areHostsMeasured
      ? `${assumedS.powerOff} s are assumed for the power-off of the hosts.`
      : `${assumedS.afterVms} s are assumed for the last writes until the site has stopped once, and ${assumedS.powerOff} s for the power-off.`,
    ...about(unseen, (named) => `The VMs of ${named} are not known now, and are not counted.`),
  ];
}
