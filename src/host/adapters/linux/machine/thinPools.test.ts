import { expect, it } from 'vitest';
import { parseThinPools } from './thinPools.ts';

const volume = (lv_name: string, rest: object = {}): object => ({
  lv_path: `/dev/vg0/${lv_name}`,
  lv_dm_path: `/dev/mapper/vg0-${lv_name}`,
  vg_name: 'vg0',
  lv_name,
  pool_lv: '',
  segtype: 'linear',
  lv_size: '1000',
  data_percent: '',
  metadata_percent: '',
  ...rest,
});
const report = (...lv: object[]): string => JSON.stringify({ report: [{ lv }] });

it('finds thin pools with their volumes, and uses the fuller of data and metadata', () => {
  const output = report(
    volume('root'),
    volume('data', {
      lv_path: '',
      segtype: 'thin-pool',
      lv_size: '200000',
      data_percent: '12.50',
      metadata_percent: '95.00',
    }),
    volume('web', { pool_lv: 'data', segtype: 'thin', data_percent: '40.00' }),
    volume('off', { segtype: 'thin-pool' }),
  );
  expect(parseThinPools(output)).toEqual([
    { name: '/dev/vg0/data', volumes: ['/dev/vg0/web', '/dev/mapper/vg0-web'], size: 200_000, free: 10_000 },
  ]);
});

it('finds none if there are no volumes', () => {
  expect(parseThinPools(report())).toEqual([]);
});
