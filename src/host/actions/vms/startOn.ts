import type { FailoverRecord, FailoverVm } from '../../../contract/cluster/failover.ts';
import { MinimeError } from '../../../contract/errors.ts';
import type { FindingId } from '../../../contract/findingIds.ts';
import type { SurveyedVm } from '../../../contract/host-api/survey.ts';
import type { StartOffer } from '../../../contract/vm/vmStart.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { listRecords } from '../../cluster/history/store.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import type { GoodDefinition } from '../../cluster/quorum-disk/homeDisk.ts';
import { readActivity } from '../../cluster/run-files/activity.ts';
import { requestRetry, takeRetries } from '../../cluster/run-files/retries.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { survey } from '../../cluster/survey/survey.ts';
import type { RoundVm } from '../../failover/kvm/model/roundVm.ts';
import { startTargets } from '../../failover/kvm/plan/targets.ts';
import { readHome } from '../../failover/kvm/read/readHome.ts';
import { readHomes } from '../../failover/kvm/read/wanted.ts';
import { worldOf } from '../../failover/kvm/world.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { wantVm } from '../../protection/sync/run-record/changeWanted.ts';
import { isReplicated } from '../../replicas/settings.ts';
import { UncountedError } from '../../store/voters.ts';
import { downButWanted } from '../../wanted/wantedDown.ts';
import { powerVms } from './power.ts';
import { startFromHere } from './startFromHere.ts';

const lookEveryMs = 2000;
/** Time to find out which VM runs where, before and after the start itself. */
const graceMs = 90_000;

/** With one of these findings, a failover starts no VM of the host until an admin acts. */
const blockingFindings: ReadonlySet<FindingId> = new Set<FindingId>([
  'failover-waits-for-fencing',
  'failover-waits-for-word',
  'failover-waits-for-disk',
  'failover-host-runs-on',
  'failover-host-alive',
  'failover-fencing-unproved',
  'failover-home-silent',
  'failover-left-by-policy',
]);

interface Waiting {
  signal: AbortSignal;
  onProgress: (message: string) => void;
}

/**
 * The hosts on which a VM from a quorum disk here could be started, with arguments for and against each.
 * Changes nothing.
 */
export async function offerStart(host: Host, uuid: string): Promise<StartOffer> {
  const { home, vm, definition } = await storedVm(host, uuid);
  const self = await nodeNameOf(host);
  const [{ members }, { policy }] = await Promise.all([host.engine.state(), policyForFailover(host)]);
  const online = members.filter((member) => member.online).map(({ name }) => name);
  const surveyed = await survey(host.peers, host.clock, online);
  const failed = members.filter((member) => !member.online).map(({ name }) => name);
  const view = { surveyed, policy, failed, up: [], now: host.clock.elapsed() };
  return {
    name: vm.name,
    home,
    targets: startTargets(vm, online, view),
    ...(home === self ? {} : { savedAt: definition.savedAt }),
  };
}

/**
 * Starts a VM that is down on the host that an admin has chosen. Resolves when it runs. If a failover is
 * responsible for the VM, that failover starts it, with its journal, its survey of all hosts and its lock, so
 * that no two hosts start the same VM.
 */
export async function startVmOn(
  host: Host,
  { uuid, to, by }: { uuid: string; to: string; by?: string | undefined },
  waiting: Waiting,
): Promise<void> {
  let there = await whereIs(host, uuid);
  // Another request is starting it there.
  while (there?.on === to && there.starting) {
    await host.clock.sleep(lookEveryMs, waiting.signal);
    there = await whereIs(host, uuid);
  }
  if (there?.on === to) return;
  if (there !== undefined) throw runsAlready(there.name, there.on);
  waiting.signal.throwIfAborted();
  const { home, vm, definition } = await storedVm(host, uuid);
  const self = await nodeNameOf(host);
  const { name } = vm;
  const isOurs = home === self;
  if (to === self && isOurs) {
    const [result] = await powerVms(host, { uuids: [uuid], action: 'start', by }, waiting.signal);
    if (result?.problem !== undefined) throw new MinimeError(result.problem);
    return;
  }
  if (isOurs && !(await downButWanted(host)).some((one) => one.uuid === uuid)) {
    await startFromHere(host, { uuid, name, to });
  } else {
    if (!isOurs)
      await wantVm(host, home, definition).catch((error: unknown) => {
        // The failover here reads this host's own state of the disk, and the admin gets the result of the start.
        if (!(error instanceof UncountedError)) throw error;
        host.log.warn({ error, vm: name }, 'cannot record on a majority that a VM should run');
      });
    const askedAt = Math.floor(host.clock.now());
    await requestRetry(host, uuid, to);
    await host.agent.startVmsOf(home);
    await untilStarted(host, { uuid, name, home, askedAt }, waiting);
  }
  await noteEvent(host, {
    kind: 'vm-power',
    severity: 'info',
    host: to,
    text: `${name} started on ${to}.`,
    by,
  });
}

async function whereIs(host: Host, uuid: string): Promise<(SurveyedVm & { on: string }) | undefined> {
  const { surveys } = await survey(host.peers, host.clock, await onlineMembers(host.engine));
  return surveys
    .flatMap(({ host: on, running }) => running.map((vm) => ({ on, ...vm })))
    .find((vm) => vm.uuid === uuid);
}

interface Asked {
  uuid: string;
  name: string;
  home: string;
  askedAt: number;
}

/** Follows the failover record, which this host writes. Rejects with the reason if the VM stays down. */
async function untilStarted(host: Host, asked: Asked, { signal, onProgress }: Waiting): Promise<void> {
  const { uuid, name, home, askedAt } = asked;
  const { startTimeoutS } = (await policyForFailover(host)).policy.failover;
  const until = host.clock.elapsed() + startTimeoutS * 1000 + graceMs;
  try {
    while (host.clock.elapsed() < until) {
      await host.clock.sleep(lookEveryMs, signal);
      const entry = latestEntryFor(await listRecords(host.paths), uuid, askedAt);
      if (entry?.outcome === 'running' || entry?.outcome === 'running-elsewhere') return;
      if (entry !== undefined && isGivenUp(entry)) throw staysDown(name, entry.reasons);
      const last = entry?.attempts.at(-1);
      if (last !== undefined && last.outcome === undefined) onProgress(`starting on ${last.host}`);
      const waits = (await readActivity(host, 'failover')).problems.find(
        (problem) => problem.host === home && blockingFindings.has(problem.id),
      );
      if (waits !== undefined && entry === undefined) throw staysDown(name, [waits.title], waits.remedy);
    }
  } finally {
    // No one waits for this start any more, so it must not happen by surprise.
    await takeRetries(host, [uuid]);
  }
  throw new MinimeError({
    kind: 'timeout',
    message: `${name} has not been started yet.`,
    cause: 'The cluster is busy with other VMs, or hosts do not answer.',
    remedy: 'See the record of the failover in the history. The cluster keeps trying.',
  });
}

/**
 * The VM in the newest record, if that record takes the admin's request into account, or if the VM has begun to run since
 * at the request of another admin. Pure.
 */
function latestEntryFor(
  records: readonly FailoverRecord[],
  uuid: string,
  askedAt: number,
): FailoverVm | undefined {
  return records
    .flatMap(({ vms }) => vms.filter((vm) => vm.uuid === uuid))
    .find(({ forgivenAt = 0, runningAt = 0 }) => Math.max(forgivenAt, runningAt) >= askedAt);
}

const isGivenUp = ({ outcome, trying }: FailoverVm): boolean =>
  outcome === 'refused' || (outcome === 'stays-down' && trying === undefined);

const staysDown = (name: string, reasons: readonly string[], remedy?: string): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: `${name} was not started.`,
    cause: reasons.join(' '),
    remedy: remedy ?? 'Remove the reason, or choose another host.',
  });

const runsAlready = (name: string, on: string): MinimeError =>
  new MinimeError({ kind: 'conflict', message: `${name} was not started, because it runs on ${on}.` });

/** A VM on a quorum disk that is mounted here. */
interface StoredVm {
  home: string;
  vm: RoundVm;
  definition: GoodDefinition;
}

/**
 * The VM as a failover would read it. Rejects with `not-found` if no quorum disk here has it, and with
 * `conflict` if its definition cannot be trusted.
 */
async function storedVm(host: Host, uuid: string): Promise<StoredVm> {
  const world = await worldOf(host, 'rejoin');
  const own = await world.ownDisk();
  const { policy } = await policyForFailover(host);
  for (const disk of [...(await world.awayDisks()), ...(own === undefined ? [] : [own])]) {
    const { view } = await readHome(disk, { withoutRecord: 'all' });
    const definition = view.definitions.find((one) => one.uuid === uuid);
    if (definition === undefined) continue;
    if (definition.state !== 'good') throw notBelieved(uuid, disk.home, definition.cause);
    // Ignore the journal: a failover that has ended says nothing about a manual start.
    const { vms } = readHomes([{ ...view, journal: undefined }], policy);
    const vm = vms.find((one) => one.uuid === uuid);
    if (vm === undefined) continue;
    if (await isReplicated(host, uuid)) vm.figures = { ...vm.figures, replicated: true };
    return { home: disk.home, vm, definition };
  }
  throw new MinimeError({
    kind: 'not-found',
    message: `No quorum disk on ${await nodeNameOf(host)} has this VM.`,
    cause: 'It was moved or removed meanwhile, or the quorum disk is on another host now.',
    remedy: 'Look at the list of VMs, and try again.',
  });
}

const notBelieved = (uuid: string, home: string, cause: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `The VM ${uuid} cannot be started: its definition on the quorum disk of ${home} is not trusted.`,
    cause,
    remedy: `Start ${home}, which has its own definition, or restore the VM from a backup.`,
  });
