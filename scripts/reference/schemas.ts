import { backupSettingsSchema } from '../../src/contract/backups/backup.ts';
import { webhookBodySchema } from '../../src/contract/cluster/notifications.ts';
import { policySchema } from '../../src/contract/cluster/policy.ts';
import { errorInfoSchema } from '../../src/contract/errors.ts';
import { findingSchema } from '../../src/contract/finding.ts';
import { hostStatusSchema, sectionSchemas } from '../../src/contract/host-api/hostState.ts';
import { hostConfigSchema } from '../../src/contract/host-api/manifest.ts';
import { manifestSchema } from '../../src/host/backup/targets/repository/points/manifest.ts';

/** The formats that the reference describes. */
export const formats = {
  backupSettings: backupSettingsSchema,
  policy: policySchema,
  webhook: webhookBodySchema,
  hostConfig: hostConfigSchema,
  manifest: manifestSchema,
  status: hostStatusSchema,
  sections: sectionSchemas,
  finding: findingSchema,
  error: errorInfoSchema,
};
