import type { Finding } from '../../../../contract/finding.ts';
import { encodeDefinition } from '../../../cluster/quorum-disk/format.ts';
import { goodDefinition } from '../../../cluster/quorum-disk/goodDefinition.ts';
import type { GoodDefinition, HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import { rememberedAutostart } from '../../../copies/rememberedAutostart.ts';
import type { Host } from '../../../host.ts';
import { ownDefinition } from '../../../protection/sync/ownDefinition.ts';
import { isOutdatedOnKvm } from '../../../store/register/entry.ts';
import { knownCopies } from '../../../store/register/entryFiles.ts';
import { findingOf } from '../../../util/findingOf.ts';
import { downButWanted } from '../../../wanted/wantedDown.ts';
import type { FailoverWorld } from '../model/deps.ts';
import { missedOwnStarts } from './missedOwnStarts.ts';
import { vmsOfOthers } from './othersHave.ts';
import type { ReadOptions } from './readHome.ts';

interface OwnHome {
  /** True if this host has already rejoined since it booted. */
  back: boolean;
  signal: AbortSignal;
  /** Called with what the VMs wait for, and with undefined when the wait is over. */
  onWait: (finding: Finding | undefined) => Promise<void>;
}

/**
 * Returns the options with which this host reads its own quorum disk to find the VMs that it must start.
 * After a boot, the VMs that start with the host are wanted besides those of the run record. Once the host
 * has rejoined, only VMs that should run and are down need a start.
 *
 * If the disk holds an old state, this first waits for the other hosts to say which VMs they have. Returns
 * undefined if `signal` is aborted during that wait.
 */
export async function ownReadOptions(
  host: Host,
  world: FailoverWorld,
  disk: HomeDisk,
  { back: hasRejoined, signal, onWait }: OwnHome,
): Promise<ReadOptions | undefined> {
  const found = await disk.runRecord();
  const elsewhere =
    found.state === 'old'
      ? await vmsOfOthers(world, [...found.value.vms, ...(await host.hypervisor.vms())], { signal, onWait })
      : new Set<string>();
  if (elsewhere === undefined) return undefined;
  const common = {
    elsewhere,
    // If the run record is unusable, a rejoin starts only the VMs of `alsoWanted`.
    withoutRecord: 'none' as const,
    ownDefinition: (uuid: string) => definitionHere(host, uuid),
  };
  if (hasRejoined) {
    const down = new Set((await downButWanted(host)).map(({ uuid }) => uuid));
    const record = await disk.runRecord();
    const wanted = record.state === 'good' ? record.value.vms.map(({ uuid }) => uuid) : [];
    const crashed = (await host.hypervisor.vms()).filter(({ off }) => off === 'crashed');
    return {
      ...common,
      // The settled VMs need nothing, and are left out of the round.
      settled: new Set(wanted.filter((uuid) => !down.has(uuid))),
      crashed: new Map(crashed.map(({ uuid }) => [uuid, world.clock.now()])),
    };
  }
  const missed = await missedOwnStarts(host, found);
  const notElsewhere = (uuids: string[]): Set<string> =>
    new Set(uuids.filter((uuid) => !elsewhere.has(uuid)));
  try {
    return { ...common, alsoWanted: notElsewhere([...(await rememberedAutostart(host)).keys(), ...missed]) };
  } catch (error) {
    // The VMs that ran before the boot must start even if the autostart settings cannot be read.
    host.log.error({ error }, 'cannot read which VMs start with this host');
    const about = { id: 'autostart-unreadable', severity: 'error', host: world.self } as const;
    return { ...common, alsoWanted: notElsewhere(missed), findings: [findingOf(error, about)] };
  }
}

/**
 * Returns the hypervisor's definition of a VM, to replace one that is damaged or missing on the quorum disk.
 * This host can use its own definitions, and does not need the saved ones. The sync that repairs the disk may
 * come too late: what ran before a boot is started only once, so a VM without a definition would stay down
 * for good.
 */
async function definitionHere(host: Host, uuid: string): Promise<GoodDefinition | undefined> {
  const [config, vms] = await Promise.all([host.config(), host.hypervisor.vms()]);
  const vm = vms.find((each) => each.uuid === uuid && each.persistent);
  if (config === undefined || vm === undefined || isOutdatedOnKvm(await knownCopies(host), vm))
    return undefined;
  const definition = await ownDefinition(host, config, vm);
  return goodDefinition(definition, encodeDefinition(definition, await host.clusterKey()));
}
