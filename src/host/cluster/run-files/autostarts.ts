import { join } from 'node:path';
import { z } from 'zod';
import { findingSchema } from '../../../contract/finding.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';

/** `awaited`: UUIDs of VMs with libvirt's autostart that have not run since the boot. `since`: Unix milliseconds. */
const schema = z.object({
  since: z.number(),
  awaited: z.array(z.string()),
  problems: z.array(findingSchema),
});
type Autostarts = z.infer<typeof schema>;

const pathOf = (host: Host): string => join(host.paths.run, 'awaited-vms.json');

export const readAutostarts = (host: Host): Promise<Autostarts | undefined> =>
  readJsonIfExists(pathOf(host), schema);

export const writeAutostarts = (host: Host, autostarts: Autostarts): Promise<void> =>
  writeUntilReboot(pathOf(host), JSON.stringify(autostarts));
