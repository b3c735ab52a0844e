import { join } from 'node:path';
import { failoverSectionSchema } from '../../../contract/host-api/clusterSections.ts';
import type { FailoverSection } from '../../../contract/host-api/hostState.ts';
import type { Host } from '../../host.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import { StatusFile } from './statusFile.ts';

/** VMs that this host is moving or moved last, as the section `failover` shows them. */
export type Moves = NonNullable<FailoverSection['moves']>;
export type MovingVm = Moves['vms'][number];

const fileName = 'moves.json';

/** Undefined if nothing has been moved since this host booted. */
export const readMoves = (host: Host): Promise<Moves | undefined> =>
  readJsonIfExists(join(host.paths.run, fileName), failoverSectionSchema.shape.moves);

export const movesDisplay = (host: Host): StatusFile<Moves> => new StatusFile(host, fileName);
