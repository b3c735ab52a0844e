import { join } from 'node:path';
import { z } from 'zod';
import { findingSchema } from '../../../contract/finding.ts';
import type { Host } from '../../host.ts';
import { writeUntilReboot } from '../../util/atomicFile.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';

/** `looks`: by UUID, how often in a row a VM of this host was found without a trial. */
const schema = z.object({ looks: z.record(z.string(), z.number()), problems: z.array(findingSchema) });
type UntriedVms = z.infer<typeof schema>;

const pathOf = (host: Host): string => join(host.paths.run, 'untried-vms.json');

export const readUntriedVms = async (host: Host): Promise<UntriedVms> =>
  (await readJsonIfExists(pathOf(host), schema)) ?? { looks: {}, problems: [] };

export const writeUntriedVms = (host: Host, untried: UntriedVms): Promise<void> =>
  writeUntilReboot(pathOf(host), JSON.stringify(untried));
