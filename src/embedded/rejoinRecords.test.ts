import { expect, test } from 'vitest';
import type { FailoverRecord } from '../contract/cluster/failover.ts';
import { RecordSender } from '../host/failover/shared/recordSender.ts';
import type { Peers } from '../host/ports/peers.ts';
import { ThreeHosts } from './testing/threeHosts.ts';

test.each([
  ['rejoin', [1, 4]],
  ['failover', [1, 2, 3, 4]],
])('of four records of a %s, the last of eight hosts gets %j', async (kind, expected) => {
  const site = await ThreeHosts.start();
  const { clock } = site.host('n1');
  const got: Record<string, unknown[]> = {};
  const call = async (host: string, _name: string, { record }: { record: FailoverRecord }) => {
    got[host] = [...(got[host] ?? []), record.stamp];
  };
  const sender = new RecordSender({
    self: 'g',
    clock,
    peers: { call } as unknown as Peers,
    members: () => 'a b c d e f g h'.split(' '),
    save: (record) => call('g', '', { record }),
  });
  for (const stamp of [1, 2, 3, 4]) {
    sender.update({ kind, stamp } as FailoverRecord);
    await site.outcome(clock.sleep(2000));
  }
  await site.outcome(sender.close(), 1500);
  site.cluster.close();
  expect(got).toMatchObject({ a: [1, 2, 3, 4], g: [1, 2, 3, 4], h: expected });
});
