import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallParams } from '../../../contract/host-api/dispatchProtocol.ts';
import { isDisk } from '../../../contract/vm/passedDevice.ts';
import { outdatedDefinition, type StartOutcome } from '../../../contract/vm/startOutcome.ts';
import { isActive } from '../../../contract/vm/vm.ts';
import { withTimeout } from '../../../util/time.ts';
import type { Definition } from '../../cluster/quorum-disk/format.ts';
import { verifyDefinition } from '../../cluster/quorum-disk/verifyDefinition.ts';
import { hasFlag } from '../../cluster/run-files/flags.ts';
import {
  forgetStarting,
  gaveUpSince,
  noteStarting,
  type StartingVm,
  startingVms,
} from '../../cluster/run-files/starting.ts';
import { mustBeTheVm } from '../../copies/gate.ts';
import { rememberAutostart } from '../../copies/rememberedAutostart.ts';
import { saveOutdatedHere } from '../../copies/saveDefinition.ts';
import type { Host } from '../../host.ts';
import { nodeNameOf } from '../../host.ts';
import { type DiskLayer, ordinaryMemory, type VmContent, type VmRecord } from '../../ports/hypervisor.ts';
import { mustNotHaveOtherFile } from '../../protection/portability/sameFile.ts';
import { copyIdOf } from '../../store/register/entry.ts';
import { dropDefinition } from '../stale-definitions/dropDefinition.ts';
import { reasonToKeepArriving } from './arriving.ts';
import { noteHomeEarly } from './noteHome.ts';
import { patiently, reasonOf, startDefined, superviseAbandonedStart } from './superviseStart.ts';
import { needsReplica, takeReplica } from './takeReplica.ts';

/*
 * This file answers the call `vm.start`, with which a failover, a rejoin or an admin has a VM started on this
 * host. `home` is the host from whose quorum disk the VM's saved definition comes.
 *
 * `startVm` verifies the request and takes the VM's lock. `startUnderLock` then runs three steps:
 * 1. `attemptStart` finds out whether the VM is here already (`presenceHere`). If the VM is off and the
 *    request is not late, `prepareStart` chooses and checks a definition, and `startDefined` starts the VM.
 * 2. `followUp` acts on the outcome. For example, it removes the definition after a failed start (`tidyUp`).
 * 3. `noteEnd` records that the start has ended.
 *
 * The caller may start the VM on another host next, so an outcome must never claim wrongly that the VM is
 * off.
 */

/** The time limit for each step before the start itself. */
const prepareMs = 30_000;
/** The time that a start may take beyond its timeout: to check, to prepare and to stop the VM again. */
const graceMs = 5 * prepareMs;
/**
 * How many seconds `tidyUp` waits for the sync lock. A sync that takes longer is waiting for a disk, and we
 * must not wait with it, since our caller waits for an answer.
 */
const tidyUpS = 5;

/**
 * Defines and starts a VM of `home` here. If the start fails, the outcome says whether the VM is confirmed
 * not to run. If another start of this VM is in progress, waits for it, and does not try again if that start
 * is given up. A request that arrives after the time `until` starts nothing. `belongsTo` is the host to
 * which the VM belongs, which differs from `home` if the VM was only a guest there.
 */
export async function startVm(
  host: Host,
  { home, belongsTo, definition: file, timeoutS, until, replicated }: DispatchCallParams<'vm.start'>,
): Promise<StartOutcome> {
  const definition = await verifyDefinition(host, home, Buffer.from(file, 'base64'));
  // A string instead of a definition says why the definition is not trusted.
  if (typeof definition === 'string') return { outcome: 'refused', reason: definition };
  // The shutdown would stop the VM at once, and no record would show that it should run.
  if (await hasFlag(host, 'shutting-down'))
    return { outcome: 'failed', reason: 'This host is shutting down.' };
  // The start does not wait until the VM's home is written to the quorum disk.
  if (belongsTo !== undefined) void noteHomeEarly(host, { uuid: definition.uuid, home: belongsTo });
  const askedAt = host.clock.now();
  // If another start of this VM has failed while we waited for the lock, its outcome is ours too.
  const start = async (): Promise<StartOutcome> =>
    (await gaveUpSince(host, definition.uuid, askedAt)) ??
    (await startUnderLock(host, { home, definition, timeoutS, until, replicated }));
  try {
    return await host.exclusively(`start-${definition.uuid}`, start, timeoutS);
  } catch (error) {
    const { kind, message } = toErrorInfo(error);
    host.log.error({ error, vm: definition.name }, 'cannot start a VM');
    // `busy` means that another start has kept the lock, so the VM may still come up.
    if (kind !== 'busy') return { outcome: 'failed', reason: message };
    return { outcome: 'hung', reason: 'Another start of it is under way on this host.', stopped: false };
  }
}

/** The parameters of `vm.start`, with the definition verified. */
interface StartRequest
  extends Pick<DispatchCallParams<'vm.start'>, 'home' | 'timeoutS' | 'until' | 'replicated'> {
  definition: Definition;
}

/**
 * Carries out a start. The caller holds the lock `start-UUID`. From beginning to end, a note in `/run` shows
 * in this host's surveys that the VM is starting here.
 */
async function startUnderLock(host: Host, request: StartRequest): Promise<StartOutcome> {
  const { definition, timeoutS, until } = request;
  const { uuid } = definition;
  const note = startingNote(definition, host.clock.now(), timeoutS);
  // We hold the lock of this VM, so a start that has not ended was left behind by a program that died.
  const wasAbandoned = (await startingVms(host)).some((vm) => vm.uuid === uuid && vm.endedAt === undefined);
  await noteStarting(host, note);
  // We look at the clock only after writing the note. So a host that surveys us after `until` either sees the
  // note, or can be sure that this request starts nothing.
  const isLate = host.clock.now() > until;

  const attempt = await attemptStart(host, request, { wasAbandoned, isLate }).catch(
    async (error: unknown) => {
      await noteEnd(host, note, undefined);
      throw error;
    },
  );
  try {
    await followUp(host, request, attempt);
  } finally {
    await noteEnd(host, note, attempt.outcome);
  }
  return attempt.outcome;
}

function startingNote(definition: Definition, since: number, timeoutS: number): StartingVm {
  const { uuid, name, vcpus } = definition;
  const memory = ordinaryMemory(definition);
  return { uuid, name, memory, vcpus, since, until: since + timeoutS * 1000 + graceMs };
}

/**
 * The outcome of a request, and what was done for it:
 * - `none`: the VM was neither started nor supervised.
 * - `supervised`: an abandoned start had made the VM active, and was watched to its end.
 * - `started`: the start was tried, with the definition from `source`.
 */
type Attempt =
  | { action: 'none' | 'supervised'; outcome: StartOutcome }
  | { action: 'started'; outcome: StartOutcome; source: Prepared['source'] };

/** Starts the VM, unless it is arriving or active here already, or the request is late. */
async function attemptStart(
  host: Host,
  request: StartRequest,
  { wasAbandoned, isLate }: { wasAbandoned: boolean; isLate: boolean },
): Promise<Attempt> {
  const { definition, timeoutS, until } = request;
  const { uuid, name } = definition;
  const presence = await patiently(host, () => presenceHere(host, uuid));
  if (presence.state === 'arriving')
    return { action: 'none', outcome: { outcome: 'hung', reason: presence.reason, stopped: false } };
  if (presence.state === 'active') {
    if (!wasAbandoned) return { action: 'none', outcome: { outcome: 'running' } };
    // Nobody has seen an abandoned start succeed, so we supervise it to its end.
    return { action: 'supervised', outcome: await superviseAbandonedStart(host, uuid, timeoutS) };
  }
  if (isLate) {
    host.log.warn({ vm: name, until }, 'refused to start a VM: the request is too old');
    return { action: 'none', outcome: { outcome: 'late' } };
  }
  return await prepareAndStart(host, request);
}

async function prepareAndStart(
  host: Host,
  { home, definition, timeoutS, replicated }: StartRequest,
): Promise<Attempt> {
  let prepared: Prepared;
  try {
    prepared = await prepareStart(host, home, definition, replicated);
  } catch (error) {
    return { action: 'none', outcome: { outcome: 'failed', reason: reasonOf(error) } };
  }
  const { source, lostS } = prepared;
  const outcome = await startDefined(host, definition, timeoutS);
  const hasLoss = outcome.outcome === 'running' && lostS !== undefined;
  return { action: 'started', source, outcome: hasLoss ? { ...outcome, lostS } : outcome };
}

/** Keeps the autostart of a VM that was started, or deals with the definition of a VM that does not run. */
async function followUp(
  host: Host,
  { home, definition, replicated }: StartRequest,
  attempt: Attempt,
): Promise<void> {
  const { outcome } = attempt;
  if (outcome.outcome === 'running') {
    if (attempt.action === 'started' && definition.autostart) await keepAutostart(host, definition);
    return;
  }
  if (attempt.action === 'supervised') {
    // We did not see which definition the abandoned start has used.
    if (!(await mayBeIrreplaceable(host, definition, replicated)))
      await tidyUp(host, home, definition, outcome);
  } else if (attempt.action === 'started') {
    // A replica has become the VM, and is in this host's run record. So this host retries the start.
    if (attempt.source === 'replica') await askAgentToRetry(host, definition.name);
    // A definition with a newer snapshot must stay, because no other host has it.
    else if (attempt.source !== 'newer-snapshot') await tidyUp(host, home, definition, outcome);
  }
}

/**
 * Whether a VM is on this host before its start. `arriving` means that another host is migrating the VM here,
 * or may be, so the VM is not confirmed to be off.
 */
type Presence = { state: 'active' | 'off' } | { state: 'arriving'; reason: string };

/**
 * Finds out whether the VM is active here, according to the hypervisor or because it has a process. Rejects
 * if the hypervisor does not answer and there is no process.
 */
async function presenceHere(host: Host, uuid: string): Promise<Presence> {
  const { hypervisor, clock } = host;
  const message = 'libvirt does not answer on this host.';
  const listed = withTimeout(hypervisor.vms(), prepareMs, { clock, message });
  // This only prevents an unhandled rejection while we look for the process. The error is handled below.
  listed.catch(() => undefined);
  const hasProcess = (await hypervisor.processes()).includes(uuid);
  let vm: VmRecord | undefined;
  try {
    vm = (await listed).find((each) => each.uuid === uuid);
  } catch (error) {
    if (hasProcess) return { state: 'active' };
    throw error;
  }
  if (vm?.incoming === true) return await settleIncoming(host, vm);
  return hasProcess ? { state: 'active' } : presenceOf(vm);
}

const presenceOf = (vm: VmRecord | undefined): Presence => ({
  state: vm !== undefined && isActive(vm.state) ? 'active' : 'off',
});

/**
 * Handles a VM that the hypervisor is receiving by live migration. If no host can be sending the VM, it is
 * destroyed, so that it can start afresh.
 */
async function settleIncoming(host: Host, { uuid, name }: VmRecord): Promise<Presence> {
  const reason = await reasonToKeepArriving(host, uuid);
  if (reason !== undefined) return { state: 'arriving', reason };
  // The VM may have arrived while the other hosts were asked.
  const latest = (await host.hypervisor.vms()).find((each) => each.uuid === uuid);
  if (latest?.incoming !== true) return presenceOf(latest);
  host.log.warn({ vm: name }, 'dropping an incoming VM, so that it can start here');
  await host.hypervisor.destroy(uuid);
  return { state: 'off' };
}

/** What a VM is about to start from. */
interface Prepared {
  /**
   * - `home`: this host's own definition, because this host is `home` and still has the VM.
   * - `replica`: this host's replica, because the VM is replicated and has local disks.
   * - `saved`: the saved definition from the request.
   * - `newer-snapshot`: this host's own definition, because a snapshot taken here has outdated the saved one.
   */
  source: 'home' | 'replica' | 'saved' | 'newer-snapshot';
  /** How many seconds of writes a start from a replica loses at most. */
  lostS?: number | undefined;
}

/** Makes sure that the VM is defined here with the right definition. Rejects if the VM must not start. */
async function prepareStart(
  host: Host,
  home: string,
  definition: Definition,
  replicated: true | undefined,
): Promise<Prepared> {
  const { uuid, content } = definition;
  // The home host uses its own definition, with its own NVRAM and TPM state.
  const isHome = (await host.config())?.nodeName === home;
  const own = isHome ? await definedHere(host, uuid) : undefined;
  if (own !== undefined) {
    await Promise.all([mustHaveDisks(host, own, content), mustBeCurrent(host, own, content)]);
    return { source: 'home' };
  }
  if (replicated === true || (await needsReplica(host, definition)))
    return { source: 'replica', lostS: await takeReplica(host, definition) };
  return await defineFromSaved(host, definition);
}

/** Defines the VM from its saved definition, unless this host has a definition with a newer snapshot. */
async function defineFromSaved(host: Host, definition: Definition): Promise<Prepared> {
  const { uuid, name, content } = definition;
  const { clock, log } = host;
  // A host has one definition per UUID. So we check before defining: the definition of an outdated copy must
  // not replace that of the copy which is the VM.
  const copy = { id: copyIdOf(content), host: await nodeNameOf(host) };
  const entry = await mustBeTheVm(host, definition, copy, 'started');
  await withTimeout(saveOutdatedHere(host, entry), prepareMs, { clock }).catch((error: unknown) =>
    log.error({ error, vm: name }, 'cannot save the definition of an outdated copy; the VM replaces it'),
  );
  const current = await currentDefinition(host, uuid, content);
  // An earlier trial may have found that the path of a disk leads to another file on this host.
  await mustNotHaveOtherFile(host, uuid, current.xml);
  // A definition with a newer snapshot is this host's own, so the hypervisor has it already.
  if (current.source === 'saved')
    await patiently(host, () => withTimeout(host.hypervisor.define(uuid, content), prepareMs, { clock }));
  return { source: current.source };
}

async function definedHere(host: Host, uuid: string): Promise<VmRecord | undefined> {
  const vms = await withTimeout(host.hypervisor.vms(), prepareMs, { clock: host.clock });
  return vms.find((vm) => vm.uuid === uuid);
}

/**
 * Rejects with `conflict` if a disk of the VM is not the one that its saved definition has identified. After
 * a boot, shared storage may not be mounted, and an old file with the disk's path may lie below the mount
 * point.
 */
async function mustHaveDisks(host: Host, vm: VmRecord, { devices = [] }: VmContent): Promise<void> {
  // The disks may have been moved since the definition was saved.
  const used = diskPathsOf(vm);
  const disks = devices.filter((device) => isDisk(device) && used.has(device.at));
  try {
    await withTimeout(host.hypervisor.checkDisks(disks), prepareMs, { clock: host.clock });
  } catch (error) {
    if (!(error instanceof MinimeError) || error.kind !== 'conflict') throw error;
    const wayOut = 'If its disks were replaced or moved on purpose, start it once from the console.';
    throw new MinimeError({ ...error.info, cause: `${error.info.cause ?? ''} ${wayOut}`.trim() });
  }
}

/*
 * An external snapshot puts a new file, a layer, on top of each disk, and the VM writes to the layer from
 * then on. A definition that still names the disk below is outdated: a start from it would lose those writes.
 */

/**
 * Rejects with `conflict` if a snapshot has outdated this host's own definition. That happens even to the
 * home host, if the VM got the snapshot on a host that died before the handover.
 */
async function mustBeCurrent(host: Host, vm: VmRecord, saved: VmContent): Promise<void> {
  const layer = await layerAboveOwn(host, vm, saved);
  if (layer !== undefined) throw outdatedBy(layer);
}

/** Finds a layer on top of a disk of `vm`, which is defined on this host. */
async function layerAboveOwn(host: Host, vm: VmRecord, saved: VmContent): Promise<DiskLayer | undefined> {
  const ownContent = await contentHere(host, vm.uuid);
  if (ownContent !== undefined) return await layerAbove(host, ownContent);
  // We cannot read the whole definition, but libvirt may still be able to start it. So we check the `saved`
  // definition instead, and ignore those of its disks that the VM no longer has.
  const layers = await layersAbove(host, saved);
  return layers.find(({ disk }) => diskPathsOf(vm).has(disk));
}

/**
 * Chooses the definition to start from, which is `saved` unless a snapshot has outdated it. If the snapshot
 * was taken here, this host still has the right definition, which is chosen instead. Otherwise rejects with
 * `conflict`.
 */
async function currentDefinition(
  host: Host,
  uuid: string,
  saved: VmContent,
): Promise<{ source: 'saved' | 'newer-snapshot'; xml: string }> {
  const layer = await layerAbove(host, saved);
  if (layer === undefined) return { source: 'saved', xml: saved.xml };
  const ownContent = await contentHere(host, uuid);
  // This host's definition is right if it uses the newer file, and no further layer lies on top.
  const usesLayer = ownContent?.xml.includes(layer.above) === true;
  if (usesLayer && (await layerAbove(host, ownContent)) === undefined)
    return { source: 'newer-snapshot', xml: ownContent.xml };
  throw outdatedBy(layer);
}

const outdatedBy = ({ disk, above }: DiskLayer): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${outdatedDefinition}: ${above} was begun on top of ${disk} since, by a snapshot.`,
    cause: `Started from ${disk}, it would lose what it wrote since. Define it by hand with ${above}, and start it.`,
  });

/** Finds the layers that lie on top of the disks of this definition. */
const layersAbove = ({ clock, hypervisor }: Host, content: VmContent): Promise<DiskLayer[]> =>
  withTimeout(hypervisor.layersAbove(content), prepareMs, { clock });

const layerAbove = async (host: Host, content: VmContent): Promise<DiskLayer | undefined> =>
  (await layersAbove(host, content))[0];

const diskPathsOf = ({ spec }: VmRecord): Set<string> =>
  new Set(spec.disks.flatMap(({ source }) => (source !== undefined && 'path' in source ? source.path : [])));

/** Undefined if this host has no definition of the VM, or cannot read all of it. */
const contentHere = ({ clock, hypervisor, log }: Host, uuid: string): Promise<VmContent | undefined> =>
  withTimeout(hypervisor.content(uuid), prepareMs, { clock }).catch((error: unknown) => {
    if (toErrorInfo(error).kind !== 'not-found')
      log.warn({ error, uuid }, 'cannot read the own definition of a VM');
    return undefined;
  });

/** Keeps the autostart that the VM had at home: vmcl starts it when this host boots. */
async function keepAutostart(host: Host, { uuid, name }: Definition): Promise<void> {
  try {
    await rememberAutostart(host, uuid, name);
  } catch (error) {
    host.log.warn({ error, vm: name }, 'cannot record that a VM starts with its host');
  }
}

async function askAgentToRetry(host: Host, vmName: string): Promise<void> {
  await host.agent
    .startOwnVms()
    .catch((error: unknown) => host.log.warn({ error, vm: vmName }, 'cannot ask the agent to retry a start'));
}

/**
 * True if an abandoned start may have used a definition that only this host has, which `tidyUp` must not
 * remove: the definition of a replica, or a definition with a newer snapshot. Also true if the check fails.
 */
async function mayBeIrreplaceable(host: Host, saved: Definition, replicated = false): Promise<boolean> {
  try {
    if (replicated || (await needsReplica(host, saved))) return true;
    return (await layerAbove(host, saved.content)) !== undefined;
  } catch (error) {
    host.log.warn({ error, vm: saved.name }, 'cannot tell which definition a start has used');
    return true;
  }
}

/**
 * Removes a VM that is confirmed not to have started here. Otherwise sync would treat it as a VM of this
 * host, and may already have saved it as one. On its home host, the VM stays defined.
 */
async function tidyUp(
  host: Host,
  home: string,
  definition: Definition,
  outcome: StartOutcome,
): Promise<void> {
  // `certain` is true if the VM is confirmed to be off.
  const certain = outcome.outcome === 'failed' || (outcome.outcome === 'hung' && outcome.stopped);
  if (!certain || (await host.config())?.nodeName === home) return;
  const { uuid } = definition;
  try {
    await host
      .exclusively('sync', () => dropDefinition(host, uuid), tidyUpS)
      .catch((error: unknown) => {
        if (toErrorInfo(error).kind !== 'busy') throw error;
        // A sync keeps the lock, so the VM is only undefined, and the quorum disk is left alone.
        return host.hypervisor.undefine(uuid);
      });
  } catch (error) {
    host.log.warn({ error, vm: definition.name }, 'cannot undefine a VM that did not start here');
  }
}

/**
 * Records the end of a start in its note. Removes the note instead if the request was late, or if the attempt
 * rejected and so has no `outcome`. Never rejects: the caller would take that for a failed start, although
 * the VM may run.
 */
async function noteEnd(host: Host, note: StartingVm, outcome: StartOutcome | undefined): Promise<void> {
  const endedAt = host.clock.now();
  try {
    if (outcome === undefined || outcome.outcome === 'late') await forgetStarting(host, note.uuid);
    else if (outcome.outcome === 'running') await noteStarting(host, { ...note, endedAt });
    else await noteStarting(host, { ...note, endedAt, gaveUp: outcome });
  } catch (error) {
    host.log.warn({ error, vm: note.name }, 'cannot note the end of a start');
  }
}
