import { fipsFlag } from '../../../src/provision/fips.ts';
import type { Sessions } from '../sessions/sessions.ts';
import { onlineMembers } from './ask.ts';
import { findCluster } from './clusterRef.ts';

/** True if a connected host of this cluster is in FIPS mode. Everyone may read the flag, so a failure means there is none. */
export async function hasFipsHost(sessions: Sessions, clusterId: string): Promise<boolean> {
  const members = onlineMembers(sessions, findCluster(sessions.views(), clusterId));
  const flags = await Promise.all(
    members.map(({ session }) => session.remote().exec(['cat', fipsFlag], { asRoot: false })),
  );
  return flags.some(({ stdout }) => stdout.trim() === '1');
}
