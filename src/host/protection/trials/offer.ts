import type { DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { withTimeout } from '../../../util/time.ts';
import { fingerprint } from '../../cluster/quorum-disk/format.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { DefinitionStore } from '../../cluster/quorum-disk/store.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { wantedOn } from '../../wanted/wanted.ts';

const diskMs = 10_000;

/**
 * The VMs that a failover of this host would start, as its quorum disk has them: a trial must test what a
 * failover would start. Empty while the disk is not mounted here.
 */
export async function vmsToTry(host: Host): Promise<DispatchCallResult<'trial.vms'>> {
  const disk = await diskOf(host, await nodeNameOf(host));
  if (disk === undefined) return { vms: [], addresses: [] };
  const addresses = (await host.machine.addresses()).map(({ address }) => address);
  const [stored, { vms }] = await withTimeout(
    Promise.all([new DefinitionStore(disk).list(), wantedOn(host, disk)]),
    diskMs,
    { clock: host.clock },
  );
  const wanted = new Set(vms.map(({ uuid }) => uuid));
  return {
    addresses,
    vms: stored.flatMap((one) =>
      one.state === 'good' && wanted.has(one.uuid)
        ? [{ uuid: one.uuid, name: one.definition.name, definition: fingerprint(one.definition) }]
        : [],
    ),
  };
}

export async function vmToTry(host: Host, uuid: string): Promise<DispatchCallResult<'trial.vm'>> {
  const disk = await diskOf(host, await nodeNameOf(host));
  if (disk === undefined) return {};
  const verdict = await withTimeout(new DefinitionStore(disk).readIfThere(uuid), diskMs, {
    clock: host.clock,
  });
  return verdict?.state === 'good' ? { definition: verdict.file.toString('base64') } : {};
}
