import { beforeAll, test } from 'vitest';
import { buildHostProgram } from '../../scripts/build/hostProgram.ts';
import { expectAsReleased } from '../released/formats/compareRun.ts';
import { recordCluster } from '../released/make/samples/clusterRun.ts';
import { recordHost } from '../released/make/samples/hostRun.ts';

beforeAll(async () => {
  await buildHostProgram('out/host/vmcl.cjs');
});

test.each([
  ['host', recordHost],
  ['cluster', recordCluster],
])(
  'a real %s stores only listed formats, and prints all JSON fields of the releases',
  async (run, record) => {
    expectAsReleased(run, await record());
  },
);
