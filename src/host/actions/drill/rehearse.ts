import type { Rehearsal, RehearsedVm } from '../../../contract/cluster/drill.ts';
import { bringBackVotes, needsEveryVote } from '../../../contract/cluster/lastVote.ts';
import type { Policy } from '../../../contract/cluster/policy.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import { restartOrder } from '../../../planner/restartOrder.ts';
import { fencingNeverTestedWarning } from '../../cluster/policy/fencingWarning.ts';
import { readFenceTested } from '../../cluster/policy/notes.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { peerSilent } from '../../failover/kvm/model/problems.ts';
import type { RoundVm } from '../../failover/kvm/model/roundVm.ts';
import { placeByPlan } from '../../failover/kvm/plan/placeByPlan.ts';
import { rehearsedByPlan } from '../../failover/shared/rehearse.ts';
import type { Host } from '../../host.ts';
import type { EngineState } from '../../ports/clusterEngine.ts';
import { replicaTrouble } from '../../replicas/status.ts';
import { requireTarget } from './target.ts';

const contentsMs = 15_000;
const checkMs = 20_000;
/** A VM without an earlier trial takes a second or two, and an admin is waiting for the result. */
const allChecksMs = 10_000;

type Found = DispatchCallResult<'drill.contents'>;

/**
 * Simulates the failover of `target`: asks all other hosts, has `target` read its quorum disk, plans, and has
 * each VM checked by the host that would get it. Rejects with `invalid-input` or `conflict`, or with the
 * reason why the disk cannot be read.
 */
export async function rehearse(host: Host, target: string): Promise<Rehearsal> {
  const state = await host.engine.state();
  const self = requireTarget(target, state);
  const at = host.clock.now();
  const others = state.members
    .filter(({ name, online }) => online && name !== target)
    .map(({ name }) => name);
  const [{ value: surveyed, ms: surveyMs }, { value: found, ms: diskMs }, { policy, problems }] =
    await Promise.all([
      timed(host, survey(host.peers, host.clock, others)),
      timed(host, host.peers.call(target, 'drill.contents', {}, { timeoutMs: contentsMs })),
      policyForFailover(host),
    ]);
  const running = new Map(
    surveyed.surveys.flatMap((one) => one.running.map(({ uuid }) => [uuid, one.host] as const)),
  );
  const wanted = found.vms.filter(({ state: is, uuid }) => is === 'wanted' && !running.has(uuid));
  const { placed, plan } = placeByPlan(boardOf(wanted, target, policy), surveyed, policy, [target]);
  if (plan === undefined) throw new RangeError('A plan was asked for.');
  const hosts = new Map(placed.flatMap((one) => (one.outcome === 'start' ? [[one.uuid, one.host]] : [])));
  const { value: obstacles, ms: checksMs } = await timed(host, checkAll(host, target, wanted, hosts));
  for (const [uuid, problem] of await replicaProblems(host, target, plan))
    obstacles.set(uuid, [...(obstacles.get(uuid) ?? []), problem]);
  return {
    target,
    by: self,
    at,
    vms: found.vms.flatMap((vm) => rehearsed(vm, { running, plan, obstacles }) ?? []),
    notWanted: found.vms.filter(({ state: is }) => is === 'not-wanted').length,
    plan,
    took: { survey: surveyMs, disk: diskMs, checks: checksMs },
    findings: [
      ...problems,
      ...found.findings,
      ...engineFindings(target, state),
      ...(await fencingNeverTested(host)),
      ...surveyed.silent.map(({ host: name, unavailable }) => peerSilent(name, unavailable)),
    ],
  };
}

async function timed<T>(host: Host, work: Promise<T>): Promise<{ value: T; ms: number }> {
  const began = host.clock.elapsed();
  const value = await work;
  return { value, ms: Math.round(host.clock.elapsed() - began) };
}

/** By uuid: the problems that each VM's host found, or why that host did not check the VM. */
async function checkAll(
  host: Host,
  home: string,
  vms: Found['vms'],
  hosts: ReadonlyMap<string, string>,
): Promise<Map<string, string[]>> {
  const found = new Map<string, string[]>();
  const until = host.clock.elapsed() + allChecksMs;
  const onHost = async (name: string): Promise<void> => {
    // Sequential, so that a rehearsal does not slow down a host in production.
    for (const { uuid, definition } of vms) {
      if (hosts.get(uuid) !== name || definition === undefined) continue;
      if (host.clock.elapsed() > until) {
        found.set(uuid, [`${name} has not tried it yet.`]);
        continue;
      }
      try {
        const { problems } = await host.peers.call(
          name,
          'drill.check',
          { home, definition },
          { timeoutMs: checkMs },
        );
        found.set(uuid, problems);
      } catch (error) {
        if (!(error instanceof MinimeError)) throw error;
        found.set(uuid, [`${name} did not check it: ${toErrorInfo(error).message}`]);
      }
    }
  };
  await Promise.all([...new Set(hosts.values())].map(onHost));
  return found;
}

/** By UUID. A trial has no disks, but what stops the updates of a replica, such as a file at its path, may stop its start too. */
async function replicaProblems(
  host: Host,
  home: string,
  plan: Rehearsal['plan'],
): Promise<[string, string][]> {
  if (!plan.vms.some((vm) => vm.outcome === 'start' && vm.losesS !== undefined)) return [];
  const { sent, settings } = await host.peers.call(home, 'replica.list', {}, { timeoutMs: contentsMs });
  return sent.flatMap((vm) => {
    const wish = settings.vms[vm.uuid];
    const trouble = wish && replicaTrouble(wish, vm);
    return trouble === undefined ? [] : [[vm.uuid, `${trouble.title} ${trouble.cause ?? ''}`.trim()]];
  });
}

function rehearsed(
  { uuid, name, state, reasons }: Found['vms'][number],
  {
    running,
    plan,
    obstacles,
  }: {
    running: ReadonlyMap<string, string>;
    plan: Rehearsal['plan'];
    obstacles: ReadonlyMap<string, string[]>;
  },
): RehearsedVm | undefined {
  if (state === 'not-wanted') return undefined;
  const there = running.get(uuid);
  if (there !== undefined) return { uuid, name, outcome: 'runs-elsewhere', host: there, reasons: [] };
  if (state === 'refused') return { uuid, name, outcome: 'refused', reasons };
  return rehearsedByPlan({ uuid, name }, plan, obstacles.get(uuid));
}

function engineFindings(target: string, state: EngineState): Finding[] {
  const { votes, fencing, members } = state;
  const findings: Finding[] = [];
  const others = members.filter(({ online, name }) => online && name !== target).length;
  if (votes !== undefined && needsEveryVote(state)) {
    findings.push({
      id: 'drill-no-quorum',
      severity: 'error',
      title: `Without ${target} the others have no quorum, so its VMs would not restart.`,
      cause: `${others} of ${votes.expected} votes would be left; ${votes.needed} are needed.`,
      remedy: bringBackVotes(state),
    });
  }
  if (!fencing.enabled || fencing.method === 'none') {
    findings.push({
      id: 'drill-no-fencing',
      severity: 'error',
      title: 'Fencing is off: no failover would begin.',
      remedy: 'Set up fencing: deploy again.',
    });
  }
  for (const { path, readable } of fencing.devices) {
    if (readable) continue;
    findings.push({
      id: 'drill-poison-pill-unreadable',
      severity: 'error',
      subject: path,
      title: `The poison-pill disk ${path} cannot be read: fencing may fail.`,
    });
  }
  return findings;
}

async function fencingNeverTested(host: Host): Promise<Finding[]> {
  if ((await readFenceTested(host)) !== undefined) return [];
  return [fencingNeverTestedWarning('before-drill')];
}

/** Converts the VMs of a rehearsal to the form that the planning of a failover takes. */
function boardOf(vms: DispatchCallResult<'drill.contents'>['vms'], home: string, policy: Policy): RoundVm[] {
  return restartOrder(policy, vms).map(({ vm: { uuid, name, figures }, tier }) => ({
    uuid,
    name,
    homes: [home],
    figures,
    tier,
    phase: 'to-plan',
    attempts: [],
    excluded: [],
    reasons: [],
    handed: new Set(),
  }));
}
