import { z } from 'zod';
import { wantedVmSchema } from '../../../contract/host-api/survey.ts';
import { type DiskKey, type Found, readSigned, type WritableDisk, writeSigned } from './signedFile.ts';

/**
 * The VMs of a host that should run. A failover starts them elsewhere, and after a reboot the host starts
 * them itself. Sizes in bytes, times in Unix milliseconds of that host's clock.
 */
export const runRecordSchema = z.object({
  format: z.literal(1),
  /** The boot that this record describes. */
  bootId: z.string(),
  at: z.number(),
  /** Stamp of the cluster's last note about this disk; see `DiskNote`. */
  stamp: z.number().int().optional(),
  /** Present while the host shuts down cleanly, and afterwards. `vms` are those that ran before. */
  shutdown: z
    .object({
      begunAt: z.number(),
      /** Since this time, none of the VMs runs there any more. Absent while some may still run. */
      stoppedAt: z.number().optional(),
      /** The hosts whose replicas had every write by then, by the UUIDs of the VMs. Release 0.4.1 recorded none. */
      replicas: z.record(z.string(), z.string()).optional(),
      /** Set if the whole site was shut down. The other hosts then wait for this one when they are back. */
      withSite: z.literal(true).optional(),
    })
    .optional(),
  vms: z.array(wantedVmSchema),
});
export type RunRecord = z.infer<typeof runRecordSchema>;

/** `old`: the signature is valid, but the record is older than what the cluster knows about this disk. */
export type FoundRecord = Found<RunRecord> | { state: 'old'; value: RunRecord; cause: string };

export const runRecordFile = 'running.json';

/** Rejects only if the disk cannot be read at all. */
export const readRunRecord = (disk: DiskKey): Promise<Found<RunRecord>> =>
  readSigned(disk, runRecordFile, 'run-record', runRecordSchema);

/** Atomic. The caller must hold the sync lock of the home host. */
export const writeRunRecord = (disk: WritableDisk, record: RunRecord): Promise<void> =>
  writeSigned(disk, runRecordFile, 'run-record', runRecordSchema, record);

export async function trustedRunRecord(disk: DiskKey): Promise<RunRecord | undefined> {
  const found = await readRunRecord(disk);
  return found.state === 'good' ? found.value : undefined;
}
