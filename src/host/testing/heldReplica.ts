import { newReplica } from '../backup/targets/replica/replicaFiles.ts';
import { momentNow } from '../replicas/loss.ts';
import { type Held, heldReplicas } from '../replicas/records.ts';
import { fetchReplicaSettings, replicaDocument } from '../replicas/settings.ts';
import { type FakeCluster, fakeCluster, generationOf, record, web } from './fakeCluster.ts';

/** web belongs to n3, and may lose 90 s. n1 has the record of a replica whose pass has just ended. */
export async function withHeldReplica(): Promise<FakeCluster & { held: Held }> {
  const cluster = await fakeCluster();
  const { n1, n2, n3 } = cluster;
  const vms = { [web.uuid]: { name: web.name, intervalS: 10, mostLossS: 90 } };
  for (const { host } of [n1, n2, n3]) {
    await replicaDocument.change(host.engine, (settings) => ({ ...settings, vms }));
    await fetchReplicaSettings(host);
  }
  await record(n3, { current: generationOf('first', 'n3') });
  const empty = newReplica(web, await momentNow(n1.host));
  const held = await heldReplicas.write(n1.host, {
    ...empty,
    from: 'n3',
    generation: 'first',
    isReady: true,
  });
  return { ...cluster, held };
}
