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
import { comesUp, patiently, reasonOf, startDefined } from './superviseStart.ts';
import { needsReplica, takeReplica } from './takeReplica.ts';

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
 * is given up.
 */
export async function startVm(
  host: Host,
  { home, belongsTo, definition: file, timeoutS, until, replicated }: DispatchCallParams<'vm.start'>,
): Promise<StartOutcome> {
  const verdict = await verifyDefinition(host, home, Buffer.from(file, 'base64'));
  // The verdict is the definition, or a sentence that says why it is not trusted.
  if (typeof verdict === 'string') return { outcome: 'refused', reason: verdict };
  // The shutdown would stop the VM at once, and no record would show that it should run.
  if (await hasFlag(host, 'shutting-down'))
    return { outcome: 'failed', reason: 'This host is shutting down.' };
  // The start does not wait until the VM's home is written to the quorum disk.
  if (belongsTo !== undefined) void noteHomeEarly(host, { uuid: verdict.uuid, home: belongsTo });
  const askedAt = host.clock.now();
  // If another start of this VM has failed while we waited for the lock, its outcome is ours too.
  const start = async (): Promise<StartOutcome> =>
    (await gaveUpSince(host, verdict.uuid, askedAt)) ??
    (await startAlone(host, home, verdict, { timeoutS, until, replicated }));
  try {
    return await host.exclusively(`start-${verdict.uuid}`, start, timeoutS);
  } catch (error) {
    const { kind, message } = toErrorInfo(error);
    host.log.error({ error, vm: verdict.name }, 'cannot start a VM');
    // `busy` means that another start has kept the lock, so the VM may still come up.
    if (kind !== 'busy') return { outcome: 'failed', reason: message };
    return { outcome: 'hung', reason: 'Another start of it is under way on this host.', stopped: false };
  }
}

/**
 * Carries out a start. The caller holds the lock `start-UUID`. Unless the VM runs here already, it starts
 * from one of these:
 *
 * - this host's own definition, if this is the home host and has one;
 * - this host's replica, if the VM is replicated and has local disks;
 * - otherwise the saved `definition`, or this host's own if a snapshot taken here has outdated the saved one.
 */
async function startAlone(
  host: Host,
  home: string,
  definition: Definition,
  { timeoutS, until, replicated }: Pick<DispatchCallParams<'vm.start'>, 'timeoutS' | 'until' | 'replicated'>,
): Promise<StartOutcome> {
  const { uuid, name, vcpus, content } = definition;
  const memory = ordinaryMemory(definition);
  const since = host.clock.now();
  // The note shows in this host's surveys that the VM is starting here.
  const note: StartingVm = { uuid, name, memory, vcpus, since, until: since + timeoutS * 1000 + graceMs };
  // We hold the lock of this VM, so a start that has not ended was left behind by a program that died.
  const abandoned = (await startingVms(host)).some((one) => one.uuid === uuid && one.endedAt === undefined);
  await noteStarting(host, note);
  // We look at the clock only after writing the note. So a host that surveys us after `until` either sees the
  // note, or can be sure that this request starts nothing.
  const isLate = host.clock.now() > until;
  let outcome: StartOutcome | undefined;
  /**
   * True if the VM starts from a definition that only this host has, which must stay even if the start fails.
   */
  let isOnlyDefinition = false;
  let isFromReplica = false;
  let lostS: number | undefined;
  try {
    const isThere = await patiently(host, () => runsHere(host, uuid));
    // A string says that another host may be migrating the VM here, so it is not confirmed to be off.
    if (typeof isThere === 'string') {
      outcome = { outcome: 'hung', reason: isThere, stopped: false };
      return outcome;
    }
    if (isThere) {
      outcome = abandoned ? await comesUp(host, uuid, timeoutS) : { outcome: 'running' };
      if (outcome.outcome !== 'running' && !(await hasOnlyDefinition(host, definition, replicated)))
        await tidyUp(host, home, definition, outcome);
      return outcome;
    }
    if (isLate) {
      host.log.warn({ vm: name, until }, 'refused to start a VM: the request is too old');
      return { outcome: 'late' };
    }
    try {
      // The home host uses its own definition, with its own NVRAM and TPM state.
      const own = (await host.config())?.nodeName === home ? await definedHere(host, uuid) : undefined;
      if (own !== undefined)
        await Promise.all([mustHaveDisks(host, own, content), mustBeCurrent(host, own, content)]);
      else if (replicated === true || (await needsReplica(host, definition))) {
        lostS = await takeReplica(host, definition);
        isFromReplica = true;
        isOnlyDefinition = true;
      } else {
        // We check before defining: the definition of an outdated copy must not replace that of the copy
        // which is the VM.
        const entry = await mustBeTheVm(
          host,
          definition,
          { id: copyIdOf(content), host: await nodeNameOf(host) },
          'started',
        );
        await withTimeout(saveOutdatedHere(host, entry), prepareMs, { clock: host.clock }).catch(
          (error: unknown) =>
            host.log.error(
              { error, vm: name },
              'cannot save the definition of an outdated copy; the VM replaces it',
            ),
        );
        const current = await currentContent(host, uuid, content);
        isOnlyDefinition = current !== content;
        await mustNotHaveOtherFile(host, uuid, current.xml);
        const define = (): Promise<void> =>
          withTimeout(host.hypervisor.define(uuid, content), prepareMs, { clock: host.clock });
        if (!isOnlyDefinition) await patiently(host, define);
      }
    } catch (error) {
      outcome = { outcome: 'failed', reason: reasonOf(error) };
      return outcome;
    }
    outcome = await startDefined(host, definition, timeoutS);
    if (outcome.outcome === 'running' && lostS !== undefined) outcome = { ...outcome, lostS };
    // The replica has become the VM, and is in this host's run record. So this host retries the start itself.
    else if (isFromReplica && outcome.outcome !== 'running')
      await host.agent
        .startOwnVms()
        .catch((error: unknown) =>
          host.log.warn({ error, vm: name }, 'cannot ask the agent to retry a start'),
        );
    if (outcome.outcome === 'running' && definition.autostart) await keepAutostart(host, definition);
    if (outcome.outcome !== 'running' && !isOnlyDefinition) await tidyUp(host, home, definition, outcome);
    return outcome;
  } finally {
    await noteEnd(host, note, outcome);
  }
}

/** Never rejects: the caller would take that for a failed start, although the VM may run. */
async function noteEnd(host: Host, note: StartingVm, outcome: StartOutcome | undefined): Promise<void> {
  const endedAt = host.clock.now();
  try {
    // There is no outcome if the request came too late, or if the start threw an error.
    if (outcome === undefined) await forgetStarting(host, note.uuid);
    else if (outcome.outcome === 'running') await noteStarting(host, { ...note, endedAt });
    else await noteStarting(host, { ...note, endedAt, gaveUp: outcome });
  } catch (error) {
    host.log.warn({ error, vm: note.name }, 'cannot note the end of a start');
  }
}

/**
 * True if a start that a dead program has begun may use a definition that only this host has: that of a
 * replica, or one with a newer snapshot. If that cannot be told, the definition stays too.
 */
async function hasOnlyDefinition(host: Host, saved: Definition, replicated = false): Promise<boolean> {
  try {
    if (replicated || (await needsReplica(host, saved))) return true;
    return (await layerAbove(host, saved.content)) !== undefined;
  } catch (error) {
    host.log.warn({ error, vm: saved.name }, 'cannot tell which definition a start has used');
    return true;
  }
}

/** Finds the disks of this definition on top of which a snapshot has begun a newer file, a layer. */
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

/**
 * Rejects with `conflict` if a snapshot has outdated this host's own definition. That happens even to the
 * home host, if the VM got the snapshot on a host that died before the handover.
 *
 * libvirt may be able to start a VM whose definition we cannot read whole. The `saved` definition then stands
 * in, for those disks that the VM still has. It is the one from which the other host has started the VM.
 */
async function mustBeCurrent(host: Host, vm: VmRecord, saved: VmContent): Promise<void> {
  const own = await contentHere(host, vm.uuid);
  const layer =
    own === undefined
      ? (await layersAbove(host, saved)).find(({ disk }) => diskPathsOf(vm).has(disk))
      : await layerAbove(host, own);
  if (layer !== undefined) throw outdated(layer);
}

/**
 * Returns the definition to start from, which is `saved` unless a snapshot has outdated it. If the snapshot
 * was taken here, this host still has the right definition, which is returned instead. Otherwise rejects with
 * `conflict`.
 */
async function currentContent(host: Host, uuid: string, saved: VmContent): Promise<VmContent> {
  const layer = await layerAbove(host, saved);
  if (layer === undefined) return saved;
  const own = await contentHere(host, uuid);
  // This host's definition is right if it uses the newer file, and no still newer one lies on top.
  if (own?.xml.includes(layer.above) === true && (await layerAbove(host, own)) === undefined) return own;
  throw outdated(layer);
}

const outdated = ({ disk, above }: DiskLayer): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${outdatedDefinition}: ${above} was begun on top of ${disk} since, by a snapshot.`,
    cause: `Started from ${disk}, it would lose what it wrote since. Define it by hand with ${above}, and start it.`,
  });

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

/** Keeps the autostart that the VM had at home: vmcl starts it when this host boots. */
async function keepAutostart(host: Host, { uuid, name }: Definition): Promise<void> {
  try {
    await rememberAutostart(host, uuid, name);
  } catch (error) {
    host.log.warn({ error, vm: name }, 'cannot record that a VM starts with its host');
  }
}

/**
 * True if the VM runs here, according to the hypervisor or because it has a process. If another host is
 * migrating the VM here, or may be, the result is a sentence that says so. An incoming VM that no host can be
 * sending is destroyed, so that it can start afresh. Rejects if the hypervisor does not answer and there is
 * no process.
 */
async function runsHere(host: Host, uuid: string): Promise<boolean | string> {
  const { hypervisor, clock } = host;
  const silent = 'libvirt does not answer on this host.';
  const listed = withTimeout(hypervisor.vms(), prepareMs, { clock, message: silent });
  // This only prevents an unhandled rejection while we look for the process. The error is handled below.
  listed.catch(() => undefined);
  const hasProcess = (await hypervisor.processes()).includes(uuid);
  let vm: VmRecord | undefined;
  try {
    vm = (await listed).find((each) => each.uuid === uuid);
  } catch (error) {
    if (hasProcess) return true;
    throw error;
  }
  if (vm?.incoming === true) {
    const reason = await reasonToKeepArriving(host, uuid);
    if (reason !== undefined) return reason;
    // The VM may have arrived while the other hosts were asked.
    const latest = (await hypervisor.vms()).find((each) => each.uuid === uuid);
    if (latest?.incoming !== true) return latest !== undefined && isActive(latest.state);
    host.log.warn({ vm: vm.name }, 'dropping an incoming VM, so that it can start here');
    await hypervisor.destroy(uuid);
    return false;
  }
  return hasProcess || (vm !== undefined && isActive(vm.state));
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
