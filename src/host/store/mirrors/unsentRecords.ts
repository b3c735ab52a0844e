import { z } from 'zod';
import { toErrorInfo } from '../../../contract/errors.ts';
import { ballotSchema } from '../../../contract/vm/copies.ts';
import { notifyThroughAgent } from '../../cluster/notify/send.ts';
import type { Host } from '../../host.ts';
import { SharedDocument } from '../../util/sharedDocument.ts';
import type { Poll } from '../voters.ts';
import type { DiskContent } from './mirrorFiles.ts';

/*
 * Without shared storage, a quorum disk cannot be written while the other members cannot store their mirrors,
 * for example with full system disks. Its host still starts and stops VMs meanwhile, so a failover would act
 * on an old run record. This file passes the latest run record on through the CIB instead.
 */

/**
 * The signed run records that no majority has stored, by home host. `ballot.writer` identifies the mount that
 * wrote one, and `number` counts that mount's changes. The next holder uses a record only if it is later than
 * the mirrors and from the same mount, so an old record does no harm and is never removed.
 */
const unsentRecords = new SharedDocument(
  'unsent-run-records',
  z.object({
    homes: z.record(
      z.string(),
      z.object({ ballot: ballotSchema, number: z.number().int(), signed: z.string() }),
    ),
  }),
  { homes: {} },
  'The list of run records that no majority has',
);

/**
 * Keeps a run record in the CIB. The third argument is the content that no majority has stored, with its
 * signed run record. Never rejects.
 */
export async function keepUnsentRecord(
  { engine, log }: Host,
  home: string,
  { ballot, number, signed }: DiskContent & { signed: string },
  { silent }: Poll<unknown>,
): Promise<void> {
  try {
    const { quorate, members } = await engine.state({ fresh: true });
    // The CIB cannot be written without quorum. And if the silent hosts are no members any more, the next
    // sending succeeds without them, so the CIB is not needed.
    if (!quorate || !members.some(({ name, online }) => online && silent.has(name))) return;
    await unsentRecords.change(engine, (all) => {
      const kept = all.homes[home];
      const isKeptAlready = kept?.signed === signed && kept.ballot.writer === ballot.writer;
      return isKeptAlready ? all : { homes: { ...all.homes, [home]: { ballot, number, signed } } };
    });
  } catch (error) {
    log.warn({ error }, 'cannot keep the run record in the cluster');
  }
}

/**
 * Returns the run record in the CIB, if it is later than that of `content`. Never rejects, because this must
 * not make the mount fail. If the CIB cannot be read in four tries, the admins are notified.
 */
export async function unsentRecord(
  host: Host,
  home: string,
  content: DiskContent,
): Promise<string | undefined> {
  for (let tries = 1; ; tries++) {
    try {
      const kept = (await unsentRecords.read(host.engine)).homes[home];
      return kept?.ballot.writer === content.ballot.writer && kept.number > content.number
        ? kept.signed
        : undefined;
    } catch (error) {
      if (tries === 4) {
        await reportUnread(host, home, error);
        return undefined;
      }
      await host.clock.sleep(1000);
    }
  }
}

async function reportUnread(host: Host, home: string, error: unknown): Promise<void> {
  host.log.error({ error, home }, 'cannot look for a later run record in the cluster');
  const { message, cause = '' } = toErrorInfo(error);
  await notifyThroughAgent(host, {
    kind: 'vms-down',
    title: `The list of the VMs that ran on ${home} may be old.`,
    lines: [
      `The cluster could not be asked for a later one. ${message} ${cause}`.trim(),
      `Check that the VMs of ${home} run. One that was started while other hosts could not write to their disks stays off.`,
    ],
  });
}
