import { z } from 'zod';
import type { ThinPool } from '../../../ports/machine.ts';

const fields = ['lv_path', 'lv_dm_path', 'vg_name', 'lv_name', 'pool_lv', 'segtype', 'lv_size'];

/** Reports sizes in bytes. Inactive pools have no percentages. */
export const lvsCommand = [
  ...['lvs', '--reportformat', 'json', '--units', 'b', '--nosuffix', '--options'],
  [...fields, 'data_percent', 'metadata_percent'].join(','),
];

const reportSchema = z.object({
  report: z.array(
    z.object({
      lv: z.array(
        z.object({
          lv_path: z.string(),
          lv_dm_path: z.string(),
          vg_name: z.string(),
          lv_name: z.string(),
          pool_lv: z.string(),
          segtype: z.string(),
          lv_size: z.coerce.number(),
          data_percent: z.string(),
          metadata_percent: z.string(),
        }),
      ),
    }),
  ),
});

/**
 * Parses the output of `lvsCommand`. The fuller of data and metadata determines how full a pool is: writes
 * fail if either has no space. Pure.
 */
export function parseThinPools(output: string): ThinPool[] {
  const volumes = reportSchema.parse(JSON.parse(output)).report.flatMap(({ lv }) => lv);
  return volumes
    .filter(({ segtype, data_percent }) => segtype === 'thin-pool' && data_percent !== '')
    .map((pool) => {
      const used = Math.max(Number(pool.data_percent), Number(pool.metadata_percent)) / 100;
      return {
        name: `/dev/${pool.vg_name}/${pool.lv_name}`,
        volumes: volumes
          .filter(({ vg_name, pool_lv }) => vg_name === pool.vg_name && pool_lv === pool.lv_name)
          .flatMap(({ lv_path, lv_dm_path }) => [lv_path, lv_dm_path]),
        size: pool.lv_size,
        free: Math.max(0, Math.floor(pool.lv_size * (1 - used))),
      };
    });
}
