import { join } from 'node:path';
import { z } from 'zod';
import { type Host } from '../host.ts';
import { writeUntilReboot } from '../util/atomicFile.ts';
import { readJsonIfExists } from '../util/filesIfThere.ts';
import { momentNow } from './loss.ts';
import { type Moment } from './records.ts';

/*
 * The record of a replica on ESXi has the time of the keeper that made the last pass. The next keeper
 * calculates the loss with its own clock, which may differ. So each host notes, while a keeper lives, how
 * much later than that keeper it has booted. That figure stays the same when either clock is set.
 */

const bootGapSchema = z.object({
  /** The boot of the other host. */
  bootId: z.string(),
  /** The other host's uptime less this host's uptime. */
  gapMs: z.number(),
});

/** Clocks that nobody synchronises drift apart, so the note is renewed once it is wrong by this much. */
const renewedAtMs = 500;

const pathOf = (host: Host, other: string): string =>
  join(host.paths.run, 'clocks', `${encodeURIComponent(other)}.json`);

const uptimeMs = ({ at, bootedAt }: Moment): number => at - bootedAt;

/** Notes the clock of the host `other`, which has read `theirs` from it just now. */
export async function noteClockOf(host: Host, other: string, theirs: Moment): Promise<void> {
  const gapMs = uptimeMs(theirs) - uptimeMs(await momentNow(host));
  const noted = await readJsonIfExists(pathOf(host, other), bootGapSchema);
  if (noted?.bootId === theirs.bootId && Math.abs(noted.gapMs - gapMs) < renewedAtMs) return;
  await writeUntilReboot(pathOf(host, other), JSON.stringify({ bootId: theirs.bootId, gapMs }));
}

/**
 * Moves a moment of the host `other` back by as much as this host's clock lags behind that host's, so that
 * no loss is understated. A moment is never moved forward, because the fencing that ends the loss may have
 * the other host's time too. The moment also stays as it is unless this host has seen the other in that boot.
 */
export async function asOwnMoment(host: Host, other: string, moment: Moment): Promise<Moment> {
  const noted = await readJsonIfExists(pathOf(host, other), bootGapSchema);
  if (noted?.bootId !== moment.bootId) return moment;
  const { bootId, bootedAt } = await host.machine.identity();
  const at = bootedAt + uptimeMs(moment) - noted.gapMs;
  return at < moment.at ? { at, bootId, bootedAt } : moment;
}
