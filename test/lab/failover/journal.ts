import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { stallLimitS } from '../../support/progress.ts';
import type { Site } from './site.ts';

const journalOf = (home: string): string => `${hostPaths.quorumDisks}/${home}/failover/journal.jsonl`;

/** Removes the old journal, so `journaled` finds only steps of the next failover. */
export async function deleteJournal({ lab }: Site, home: string): Promise<void> {
  await lab.exec(home, ['sh', '-c', 'rm --force "$1" && sync', 'sh', journalOf(home)]);
}

/**
 * Waits until the journal on the quorum disk of `home` contains the step `times` times. Resolves with the
 * host that has the disk mounted, once all of it has been synced to disk.
 */
export async function journaled(
  { lab, hostNames }: Site,
  home: string,
  step: string,
  times = 1,
): Promise<string> {
  // One process that looks often: starting a new one each time would take a tenth of this machine.
  // When its time is up, it prints the steps that the journal has.
  const watch = `
    my ($path, $step, $times) = @ARGV;
    $SIG{TERM} = sub { exec 'sh', '-c', 'grep -o "event.*hmac" "$1" >&2', 'sh', $path };
    for (;;) {
      if (open(my $journal, '<', $path)) {
        exit system('sync') if $times <= grep { /"$step"/ } <$journal>;
      }
      select(undef, undef, undef, 0.02);
    }`;
  return await Promise.any(
    hostNames
      .filter((host) => host !== home)
      .map(async (host) => {
        await lab.exec(host, [
          'timeout',
          String(stallLimitS),
          'perl',
          '-e',
          watch,
          journalOf(home),
          step,
          String(times),
        ]);
        return host;
      }),
  );
}
