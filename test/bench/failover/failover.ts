import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import type { DeploymentSpec } from '../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../src/contract/finding.ts';
import type { LabConsole } from '../../support/labConsole.ts';
import { withLabConsole } from '../../support/withLabConsole.ts';
import { quantile } from '../quantile.ts';
import { hosts, type Round, Rounds, vmCount } from './rounds.ts';

const pairs = Number(process.env.BENCH_PAIRS ?? 3);
/** Long enough for every VM to have met its lock. */
const leaseS = 40;

const seconds = (milliseconds: number): number => Math.round(milliseconds / 100) / 10;
const median = (samples: readonly number[]): number =>
  quantile(
    samples.toSorted((a, b) => a - b),
    0.5,
  );

/**
 * Time from a host's power cut until the last of its ten VMs runs elsewhere: once by a Minime failover, once
 * with equal VMs as Pacemaker resources, alternating on one lab. Both are measured from outside, by libvirt's
 * state files on the survivors. BENCH_PAIRS sets the number of pairs (default 3), and of the other rounds.
 */
export async function failoverBench(): Promise<object> {
  return {
    bench: 'failover',
    vms: vmCount,
    pairs,
    ...(await withDefaults()),
    ...(await withShortestTimeouts()),
  };
}

const withDefaults = (): Promise<object> =>
  withLabConsole({ name: 'bfail', hosts, deployed: true }, async (console_, lab) => {
    const rounds = new Rounds(console_, lab);
    await rounds.prepare();
    const all: (Round & { virtualDomain: number })[] = [];
    for (let pair = 1; pair <= pairs; pair++) {
      const round = await rounds.vmcl({ withBare: true });
      const virtualDomain = await rounds.virtualDomain();
      all.push({ ...round, virtualDomain });
      console.error(
        `pair ${pair}: failover ${seconds(round.total)} s, VirtualDomain ${seconds(virtualDomain)} s`,
      );
    }
    const medianOf = (pick: (one: (typeof all)[number]) => number): number => seconds(median(all.map(pick)));
    const since = (step: Step, { record, killed, total }: Round): number =>
      killed + total - stepOf(record, step);
    return {
      vmcl_s: medianOf(({ total }) => total),
      virtualdomain_s: medianOf(({ virtualDomain }) => virtualDomain),
      ratio: Math.round(median(all.map(({ total, virtualDomain }) => total / virtualDomain)) * 100) / 100,
      detection_s: medianOf(({ record, killed }) => stepOf(record, 'detected') - killed),
      fencing_s: medianOf(({ record }) => stepOf(record, 'fenced') - stepOf(record, 'detected')),
      overhead_s: medianOf((round) => since('fenced', round)),
      // The parts of the overhead.
      mounting_s: medianOf(({ record }) => stepOf(record, 'mounted') - stepOf(record, 'fenced')),
      beginning_s: medianOf(({ record }) => stepOf(record, 'begun') - stepOf(record, 'mounted')),
      planning_s: medianOf(({ record }) => stepOf(record, 'planned') - stepOf(record, 'begun')),
      starting_s: medianOf((round) => since('planned', round)),
      // The lower bound for any failover on these hosts.
      bare_starts_s: medianOf(({ bare }) => bare),
      beyond_virsh_s: medianOf((round) => since('fenced', round) - round.bare),
    };
  });

/** SBD's times stay for the life of a cluster, so this takes another one. The end of a lock does not depend on them. */
const withShortestTimeouts = (): Promise<object> =>
  withLabConsole({ name: 'bfail', hosts, deployed: false }, async (console_, lab) => {
    await console_.deploy(await shortestSafe(console_));
    const rounds = new Rounds(console_, lab);
    await rounds.prepare();
    const [fast, locked]: [Round[], Round[]] = [[], []];
    for (let pair = 1; pair <= pairs; pair++) {
      fast.push(await rounds.vmcl());
      locked.push(await rounds.vmcl({ keepLocks: leaseS }));
    }
    const afterLock = (pick: (...times: number[]) => number): number =>
      seconds(median(locked.map(({ record, killed }) => pick(...upTimes(record)) - killed - leaseS * 1000)));
    return {
      fast_s: seconds(median(fast.map(({ total }) => total))),
      fast_until_starts_s: seconds(
        median(fast.map(({ record, killed }) => stepOf(record, 'planned') - killed)),
      ),
      // From the end of the locks until the first VM runs, and the last.
      after_lock_s: afterLock(Math.min),
      after_lock_all_s: afterLock(Math.max),
    };
  });

/** As after "Check only" and "Use the shortest safe timeouts". */
async function shortestSafe(console_: LabConsole): Promise<DeploymentSpec> {
  const spec = console_.spec();
  const { findings } = await console_.finished((await console_.call('deploy.preflight', spec)).operationId);
  const { tokenMs = spec.tokenMs, ...sbd }: NonNullable<Finding['offers']> = Object.assign(
    {},
    ...findings.map(({ offers }) => offers),
  );
  console.error(`shortest safe timeouts: ${JSON.stringify({ tokenMs, ...sbd })}`);
  return { ...spec, tokenMs, fencing: { ...spec.fencing, ...sbd } };
}

const upTimes = ({ vms }: FailoverRecord): number[] =>
  vms.map(({ name, attempts }) => {
    const at = attempts.find(({ outcome }) => outcome === 'running')?.endedAt;
    if (at === undefined) throw new Error(`The record does not tell when ${name} ran.`);
    return at;
  });

type Step = keyof FailoverRecord['times'];

function stepOf({ times }: FailoverRecord, step: Step): number {
  const at = times[step];
  if (at === undefined) throw new Error(`The record does not tell when it was ${step}.`);
  return at;
}
