import { join } from 'node:path';
import { z } from 'zod';
import { findingSchema } from '../../../contract/finding.ts';
import { type DeadUplink, deadUplinkSchema, noCarrierText } from '../../../contract/vm/uplinks.ts';
import type { Host } from '../../host.ts';
import { readJsonIfExists } from '../../util/filesIfThere.ts';
import type { KeptTrial } from './trials.ts';

export const uplinksFile = 'uplinks.json';

const schema = z.object({ dead: z.array(deadUplinkSchema), problems: z.array(findingSchema) });
export type UplinkStatus = z.infer<typeof schema>;

export const readUplinks = async (host: Host): Promise<UplinkStatus> =>
  (await readJsonIfExists(join(host.paths.run, uplinksFile), schema)) ?? { dead: [], problems: [] };

/** A trial has no network. So it is reported as failed for as long as the VM would have none here. Pure. */
export const withDeadUplinks = (trials: readonly KeptTrial[], dead: readonly DeadUplink[]): KeptTrial[] =>
  trials.map((trial) => ({
    ...trial,
    obstacles: [
      ...trial.obstacles,
      ...dead
        .filter(({ network }) => trial.networks?.includes(network))
        .map((uplink) => ({
          title: noCarrierText(uplink),
          remedy: `Check the cable and the switch port of ${uplink.cards.join(', ')} there.`,
        })),
    ],
  }));
