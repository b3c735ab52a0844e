import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { encodeDefinition } from '../../cluster/quorum-disk/format.ts';
import { activityWriter } from '../../cluster/run-files/activity.ts';
import { setFlag } from '../../cluster/run-files/flags.ts';
import { readTrials } from '../../cluster/run-files/trials.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { drillCheck } from './drillCheck.ts';

const definition = encodeDefinition(
  {
    ...{ clusterId: 'c1', host: 'n2', uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', name: 'web', savedAt: 1 },
    ...{ hash: '', memory: 1000, vcpus: 1, autostart: true, content: { xml: '<domain/>', tpm: [] } },
  },
  Buffer.alloc(32, 1),
).toString('base64');

let folder = '';
let fake: FakeHost;
let tried = 0;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-drill-'));
  fake = new FakeHost(folder);
  await setFlag(fake.host, 'rejoined');
  // Nothing takes too long.
  fake.host.clock.sleep = () => new Promise(() => undefined);
  tried = 0;
  fake.onTrial = async () => {
    tried += 1;
    return { obstacles: [{ title: 'no bridge vmbr7' }], leftOut: [] };
  };
});
afterEach(() => rm(folder, { recursive: true }));

const check = () => drillCheck(fake.host, { home: 'n2', definition });

it('a drill tries a VM that was never tried, and a failover then knows the result', async () => {
  expect(await check()).toEqual({ problems: ['n1: no bridge vmbr7.'] });
  expect(await readTrials(fake.host)).toMatchObject([{ name: 'web', home: 'n2' }]);
  expect(await check()).toEqual({ problems: ['n1: no bridge vmbr7.'] });
  expect(tried).toBe(1);
});

it('a drill tries nothing while the host has VMs to start', async () => {
  await activityWriter(fake.host, 'failover')(['n3'], []);
  expect(await check()).toEqual({ problems: ['n1 has not tried it yet: a failover is under way.'] });
  expect(tried).toBe(0);
});
