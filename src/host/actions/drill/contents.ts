import { MinimeError } from '../../../contract/errors.ts';
import type { DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import type { Phase } from '../../failover/kvm/model/roundVm.ts';
import { readHome } from '../../failover/kvm/read/readHome.ts';
import { readHomes } from '../../failover/kvm/read/wanted.ts';
import { worldOf } from '../../failover/kvm/world.ts';
import type { Host } from '../../host.ts';

/** What a failover of this host would find on its quorum disk now, read in the same way. Changes nothing. */
export async function drillContents(host: Host): Promise<DispatchCallResult<'drill.contents'>> {
  const world = await worldOf(host, 'rejoin');
  const disk = await world.ownDisk();
  if (disk === undefined) {
    throw new MinimeError({
      kind: 'not-found',
      message: `The quorum disk of ${world.self} is not mounted there.`,
      remedy: 'Look for why Pacemaker does not mount it.',
    });
  }
  const { view, findings } = await readHome(disk, { withoutRecord: 'all' });
  const { policy } = await world.policy();
  const { vms, findings: more } = readHomes([view], policy);
  return {
    findings: [...findings, ...more],
    vms: vms.map(({ uuid, name, phase, figures, definition, reasons }) => ({
      uuid,
      name,
      state: stateOf(phase),
      figures,
      reasons,
      ...(definition === undefined ? {} : { definition: definition.toString('base64') }),
    })),
  };
}

function stateOf(phase: Phase): 'wanted' | 'refused' | 'not-wanted' {
  if (phase === 'refused') return 'refused';
  return phase === 'not-wanted' || phase === 'handed' ? 'not-wanted' : 'wanted';
}
