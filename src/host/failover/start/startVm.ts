import { toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallParams } from '../../../contract/host-api/dispatchProtocol.ts';
import { type StartOutcome } from '../../../contract/vm/startOutcome.ts';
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
import { rememberAutostart } from '../../copies/rememberedAutostart.ts';
import type { Host } from '../../host.ts';
import { ordinaryMemory } from '../../ports/hypervisor.ts';
import { dropDefinition } from '../stale-definitions/dropDefinition.ts';
import { prepareMs } from './limits.ts';
import { noteHomeEarly } from './noteHome.ts';
import { type Prepared, prepareStart } from './prepareStart.ts';
import { presenceHere } from './presence.ts';
import { layerAbove } from './snapshotLayers.ts';
import { patiently, reasonOf, startDefined, superviseAbandonedStart } from './superviseStart.ts';
import { needsReplica } from './takeReplica.ts';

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
  // A replica has become the VM by now, and a newer snapshot exists only here.
  const isGuest = !['replica', 'newer-snapshot'].includes(source) && (await host.config())?.nodeName !== home;
  const outcome = await startDefined(host, definition, timeoutS, isGuest);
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
