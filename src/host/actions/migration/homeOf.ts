import { toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { withTimeout } from '../../../util/time.ts';
import { readGuests } from '../../cluster/quorum-disk/guests.ts';
import { movedOrNone, ownOnly } from '../../cluster/quorum-disk/movedVms.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import type { DiskKey } from '../../cluster/quorum-disk/signedFile.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { rememberedHome } from '../../protection/sync/guestHome.ts';

type Claim = DispatchCallResult<'vm.home'>['home'];

/** A host that hangs must not delay a migration for long. */
const askMs = 5000;

/**
 * The host that a VM of this host belongs to, if that is another one. Call this before the VM leaves: once it is
 * home, its home no longer lists it.
 */
export async function homeElsewhere(host: Host, uuid: string): Promise<string | undefined> {
  const self = await nodeNameOf(host);
  const { members } = await host.engine.state();
  const disk = await diskOf(host, self);
  const onDisk = disk === undefined ? undefined : (await guestsOrNone(host, disk)).get(uuid);
  const noted = onDisk ?? (await rememberedHome(host, uuid));
  // If its home was removed from the cluster, the VM belongs here from now on.
  if (noted !== undefined && members.some(({ name }) => name === noted)) return noted;
  // This host may have lost its notes, for example if it was reinstalled after the VM came.
  const claims = await Promise.all(
    members
      .filter(({ online }) => online)
      .map(async ({ name }): Promise<Claim> => {
        try {
          return (await host.peers.call(name, 'vm.home', { uuid }, { timeoutMs: askMs })).home;
        } catch (error) {
          host.log.warn(
            { on: name, uuid, reason: toErrorInfo(error).message },
            'cannot ask a host whether it lists a VM',
          );
          return null;
        }
      }),
  );
  const home = firstLeft(claims);
  return home === null || home.name === self ? undefined : home.name;
}

/** VMs must be able to leave a host whose quorum disk has failed. */
async function guestsOrNone(host: Host, disk: DiskKey): Promise<ReadonlyMap<string, string>> {
  try {
    return await withTimeout(readGuests(disk), askMs, { clock: host.clock });
  } catch (error) {
    host.log.warn({ error }, 'cannot read the home hosts of VMs from the quorum disk');
    return new Map();
  }
}

/** Answers `vm.home`. */
export async function homeListedHere(host: Host, uuid: string): Promise<DispatchCallResult<'vm.home'>> {
  const claims: Claim[] = [];
  for (const { home } of await host.quorumDisks.mounted()) {
    try {
      const disk = await diskOf(host, home);
      const own = ownOnly(disk === undefined ? [] : await movedOrNone(disk));
      const entry = own.find((vm) => vm.uuid === uuid);
      if (entry !== undefined) claims.push({ name: home, since: entry.at });
    } catch (error) {
      host.log.warn({ error, home }, 'cannot read the list of moved VMs');
    }
  }
  return { home: firstLeft(claims) };
}

/** A VM came to its other homes only after it had left the true one. */
const firstLeft = (claims: readonly Claim[]): Claim =>
  claims.reduce((first, claim) => {
    if (first === null || claim === null) return first ?? claim;
    return claim.since < first.since ? claim : first;
  }, null);
