import type { Finding } from '../../../../contract/finding.ts';
import { recall } from '../../../cluster/policy/updateTurn.ts';
import { encodeDefinition } from '../../../cluster/quorum-disk/format.ts';
import { goodDefinition } from '../../../cluster/quorum-disk/goodDefinition.ts';
import type { GoodDefinition, HomeDisk } from '../../../cluster/quorum-disk/homeDisk.ts';
import type { FoundRecord } from '../../../cluster/quorum-disk/runRecord.ts';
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

/*
 * A rejoin reads this host's own quorum disk with `readHome`, as a failover reads the disk of a failed host.
 * But a host knows more about its own VMs than the disk does. This file collects that knowledge as
 * `ReadOptions`.
 */

interface RejoinContext {
  /** True if this host has already rejoined since it booted. */
  hasRejoined: boolean;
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
  { hasRejoined, signal, onWait }: RejoinContext,
): Promise<ReadOptions | undefined> {
  const runRecord = await disk.runRecord();
  let elsewhere: ReadonlySet<string> = new Set();
  if (runRecord.state === 'old') {
    const ownVms = [...runRecord.value.vms, ...(await host.hypervisor.vms())];
    const ofOthers = await vmsOfOthers(world, ownVms, { signal, onWait });
    const wasAborted = ofOthers === undefined;
    if (wasAborted) return undefined;
    elsewhere = ofOthers;
  }
  const selection = hasRejoined
    ? await selectDownVms(host, world, disk)
    : await selectVmsAfterBoot(host, world, runRecord, elsewhere);
  return {
    elsewhere,
    // If the run record is unusable, a rejoin starts only the VMs of `alsoWanted`.
    withoutRecord: 'none',
    ownDefinition: (uuid) => definitionHere(host, uuid),
    ...selection,
  };
}

/** Limits the round to the VMs that should run and are down, and notes which VMs have crashed. */
async function selectDownVms(
  host: Host,
  world: FailoverWorld,
  disk: HomeDisk,
): Promise<Pick<ReadOptions, 'settled' | 'crashed'>> {
  const down = new Set((await downButWanted(host)).map(({ uuid }) => uuid));
  const record = await disk.runRecord();
  const wanted = record.state === 'good' ? record.value.vms.map(({ uuid }) => uuid) : [];
  const crashed = (await host.hypervisor.vms()).filter(({ off }) => off === 'crashed');
  return {
    // The settled VMs need nothing, and are left out of the round.
    settled: new Set(wanted.filter((uuid) => !down.has(uuid))),
    crashed: new Map(crashed.map(({ uuid }) => [uuid, world.clock.now()])),
  };
}

/**
 * Adds the VMs that start with the host, and the VMs whose starts the run record has missed. VMs that other
 * hosts have (`elsewhere`) are not added.
 */
async function selectVmsAfterBoot(
  host: Host,
  world: FailoverWorld,
  runRecord: FoundRecord,
  elsewhere: ReadonlySet<string>,
): Promise<Pick<ReadOptions, 'alsoWanted' | 'missedStarts' | 'findings'>> {
  const missed = await missedOwnStarts(host, runRecord);
  const notElsewhere = (uuids: string[]): Set<string> =>
    new Set(uuids.filter((uuid) => !elsewhere.has(uuid)));
  const missedStarts = notElsewhere(missed);
  try {
    const { heldOff = [] } = (await recall(host).catch(() => undefined)) ?? {};
    const autostart = [...(await rememberedAutostart(host)).keys()].filter((uuid) => !heldOff.includes(uuid));
    return { alsoWanted: notElsewhere([...autostart, ...missed]), missedStarts };
  } catch (error) {
    // The VMs that ran before the boot must start even if the autostart settings cannot be read.
    host.log.error({ error }, 'cannot read which VMs start with this host');
    const about = { id: 'autostart-unreadable', severity: 'error', host: world.self } as const;
    return { alsoWanted: missedStarts, missedStarts, findings: [findingOf(error, about)] };
  }
}

/**
 * Returns the hypervisor's definition of a VM, to replace one that is damaged or missing on the quorum disk.
 * The rejoin cannot wait for the sync to repair the disk: what ran before a boot is started only once, so a
 * VM without a definition would stay down for good. Returns undefined if the hypervisor has no persistent
 * definition of the VM, or only that of an outdated copy.
 */
async function definitionHere(host: Host, uuid: string): Promise<GoodDefinition | undefined> {
  const [config, vms] = await Promise.all([host.config(), host.hypervisor.vms()]);
  const vm = vms.find((each) => each.uuid === uuid && each.persistent);
  if (config === undefined || vm === undefined || isOutdatedOnKvm(await knownCopies(host), vm))
    return undefined;
  const definition = await ownDefinition(host, config, vm);
  return goodDefinition(definition, encodeDefinition(definition, await host.clusterKey()));
}
