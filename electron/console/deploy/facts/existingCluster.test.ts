import { expect, it } from 'vitest';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { recordPath } from '../record.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { existingCluster } from './existingCluster.ts';
import { probeOf } from './probe.ts';

it.each([hostPaths.hostConfig, recordPath])(
  'counts %s as missing if it is damaged, so that deploying again can replace it',
  async (path) => {
    const [host] = deployedCluster(specOf(2)).hosts;
    if (host === undefined) throw new Error('the cluster has hosts');
    host.files.set(path, { content: Buffer.from('{ "format": 1, '), mode: '0600' });
    const { manifest, hostConfig, record } = await existingCluster(probeOf(host));
    expect(manifest?.clusterId).toBe('c1');
    expect([hostConfig, record].map((one) => one === undefined)).toEqual([
      path === hostPaths.hostConfig,
      path === recordPath,
    ]);
  },
);
