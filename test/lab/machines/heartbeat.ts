import assert from 'node:assert/strict';
import { z } from 'zod';
import { viewSchema } from '../../../src/host/adapters/linux/heartbeats/view.ts';
import { sharedFolder } from './deploying.ts';
import { until } from './progress.ts';
import type { Site } from './site.ts';

/** An NFS client remembers for 30 to 60 s that a file is missing. A pass of the heartbeat takes a second. */
const mostPasses = 10;

/** Removes the beat of n2 until n1 misses it, and checks that n1 finds the new one within a few passes. */
export async function expectNewBeatHeard(site: Site): Promise<void> {
  const { n1, n2 } = site.machines;
  const look = async (): Promise<{ at: number; isHeard: boolean }> => {
    const { at, hosts } = viewSchema.parse(JSON.parse(await n1.shell('cat /run/minime/heartbeats/0.json')));
    return { at, isHeard: z.object({ text: z.string().min(1) }).safeParse(hosts.n2).success };
  };
  const beat = `${sharedFolder}/.minime-heartbeat-${await site.clusterId()}-n2`;
  await n2.shell(`systemctl stop minime-heartbeat && rm ${beat}`);
  await until('n1 misses the beat of n2', async () => !(await look()).isHeard);
  await n2.shell(`systemctl start minime-heartbeat && until test -s ${beat}; do sleep 0.2; done`);
  const written = await look();
  const heard = await until('n1 hears n2 again', async () => {
    const seen = await look();
    return seen.isHeard && seen;
  });
  const passes = Math.round((heard.at - written.at) / 1000);
  assert.ok(passes <= mostPasses, `n1 has missed the new beat in ${passes} passes.`);
  await site.untilHealthy();
}
