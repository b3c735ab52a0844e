import { join } from 'node:path';
import { z } from 'zod';
import { listed } from '../../../contract/listed.ts';
import { minuteMs } from '../../../util/units.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import type { Host } from '../../host.ts';
import { doubtOwnGenerations, doubtReplicatedVms } from '../../replicas/generation.ts';
import { goOnUnchecked } from '../../store/voters.ts';
import { confirmOffBeforeWitness } from '../../store/witnessVote.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { rm } from '../../util/files.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';

/** An admin needs some time to look at each host. After longer, one may have been switched on again. */
const validMs = 60 * minuteMs;

/** When each host was confirmed to be off, by its name. */
const confirmedSchema = z.record(z.string(), z.number());

const pathOf = ({ paths }: Host): string => join(paths.run, 'confirmed-off.json');

/** The confirmations that still count while this host waits for those of other hosts. */
export async function confirmedOff(host: Host): Promise<Record<string, number>> {
  const all = Object.entries((await readJsonIfExists(pathOf(host), confirmedSchema)) ?? {});
  return Object.fromEntries(all.filter(([, at]) => Math.abs(host.clock.now() - at) <= validMs));
}

/**
 * Records an admin's confirmation that a host is off. Rejects like `confirmFenced`. `stillMissing` are the
 * hosts that must be confirmed too before this side gets quorum.
 */
export async function confirmFence(
  host: Host,
  target: string,
  by?: string,
): Promise<{ stillMissing?: string[] }> {
  await confirmOffBeforeWitness(host, target);
  // The admin's word must take effect even if this fails. Later writes here are then kept as an outdated copy.
  await doubtReplicatedVms(host).catch(logFailedDoubt(host));
  await goOnUnchecked(host);
  host.log.warn({ target }, "recorded an admin's confirmation that a host is off");
  const stillMissing = await leaveOutOfCount(host, target, by);
  await noteEvent(host, {
    kind: 'fence-confirmed',
    severity: 'warning',
    host: target,
    text: `An admin confirmed that ${target} is off: it counts as fenced.`,
    by,
  });
  return stillMissing.length === 0 ? {} : { stillMissing };
}

const logFailedDoubt =
  ({ log }: Host) =>
  (error: unknown): void =>
    log.error({ error }, 'cannot note which replicated VMs may have failed over');

/**
 * If this side of three or more hosts has no quorum, the absent hosts leave the count of votes until they
 * return. All of them must be confirmed: one that still runs could form a majority with those that return.
 * Resolves with those that are not confirmed yet.
 */
async function leaveOutOfCount(host: Host, target: string, by: string | undefined): Promise<string[]> {
  const { quorate, members } = await host.engine.state({ fresh: true });
  if (quorate || members.length < 3) return [];
  const path = pathOf(host);
  const confirmed = { ...(await confirmedOff(host)), [target]: host.clock.now() };
  const absent = members.filter(({ online }) => !online).map(({ name }) => name);
  const unconfirmed = absent.filter((name) => !Object.hasOwn(confirmed, name));
  if (unconfirmed.length > 0) {
    await writeUntilReboot(path, JSON.stringify(confirmed));
    return unconfirmed;
  }
  // The absent hosts were a majority, and may have started this host's VMs from their replicas.
  await doubtOwnGenerations(host).catch(logFailedDoubt(host));
  await host.engine.expectVotes(members.length - absent.length);
  // A fencing counts only if it ends after the loss is noticed, which takes quorum. Otherwise no replica starts.
  for (const name of absent) await host.engine.confirmFenced(name);
  await rm(path, { force: true });
  await noteEvent(host, {
    kind: 'fence-confirmed',
    severity: 'warning',
    text: `The cluster goes on without the votes of ${listed(absent)}.`,
    by,
  });
  return [];
}
