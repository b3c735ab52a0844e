import { z } from 'zod';
import { seenGenerationSchema } from '../vm/copies.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { vmImportSchema } from '../vmware/vmImport.ts';
import { pointNameSchema } from './pointPlace.ts';
import { restoreTargetSchema } from './restoreTarget.ts';

const ofVm = z.object({
  vm: z.object({ uuid: vmUuidSchema, name: z.string() }),
  /** Name of the repository in the settings. */
  repository: z.string(),
});

/** A long-running backup task that an admin requests from a host. It becomes a `backupTaskSchema`. */
export const backupRequestSchema = z.discriminatedUnion('kind', [
  ofVm.extend({ kind: z.literal('back-up') }),
  /** `repository`: the target of a job that copies restore points. */
  ofVm.extend({ kind: z.literal('copy') }),
  /** `point`: the only one to verify. Absent to verify all points of the VM. */
  ofVm.extend({ kind: z.literal('verify'), point: pointNameSchema.optional() }),
  ofVm.extend({ kind: z.literal('test-boot'), point: pointNameSchema }),
  ofVm.extend({
    kind: z.literal('restore'),
    point: pointNameSchema,
    to: restoreTargetSchema,
    generation: seenGenerationSchema,
  }),
  /** `vm`: as its preview has named it. */
  ofVm.omit({ repository: true }).extend({ kind: z.literal('import'), from: vmImportSchema }),
]);
export type BackupRequest = z.infer<typeof backupRequestSchema>;
