import { backupsShots } from './backups.ts';
import { consoleShots } from './console.ts';
import { copiesShots } from './copies.ts';
import { deployShots } from './deploy.ts';
import { failoversShots } from './failovers.ts';
import { hostsShots } from './hosts.ts';
import { overviewShots } from './overview.ts';
import { powerShots } from './power.ts';
import { prioritiesShots } from './priorities.ts';
import type { Shot } from './shot.ts';
import { updatesShots } from './updates.ts';
import { vmsShots } from './vms.ts';
import { vmwareShots } from './vmware.ts';

/** Each screen in each of its states, as far as they look different. */
export const shots: readonly Shot[] = [
  ...consoleShots,
  ...deployShots,
  ...overviewShots,
  ...powerShots,
  ...hostsShots,
  ...updatesShots,
  ...vmsShots,
  ...copiesShots,
  ...prioritiesShots,
  ...backupsShots,
  ...vmwareShots,
  ...failoversShots,
];
