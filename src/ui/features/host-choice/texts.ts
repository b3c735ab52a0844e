import { count } from '../../../util/words.ts';

/** Selecting a host for VMs. */
const hosts = {
  asking: 'Asking the hosts',
  tryAgain: 'Try again',
  none: 'This cluster has no other host.',
  /** The planner finds a host for each VM. */
  planned: 'The best host for each',
};

/** How many of several VMs a host can take. */
export const takes = (able: number, all: number): string =>
  able === 0
    ? 'Can take none of them.'
    : able === all
      ? 'Can take all of them.'
      : `Can take ${able} of ${all}.`;

const migrate = {
  title: (vms: string) => `Migrate ${vms}`,
  meaning:
    'The guest keeps running. The VM stays on the new host until someone migrates it or brings it home.',
  vms: (vms: number) => count(vms, 'VM'),
  action: 'Migrate',
  to: 'To host',
  canTake: 'Can take it now.',
  refusal: (reason: string) => `${reason}.`,
  refusalOf: (vm: string, reason: string) => `${vm} stays where it is: ${reason}.`,
  takes,
};

export const texts = { hosts, migrate };
