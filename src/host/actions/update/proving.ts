import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { stepTitle, verdictOf } from '../../../contract/host-api/selfTest.ts';
import type { TrialObstacle } from '../../../contract/vm/trial.ts';
import { minuteMs } from '../../../util/units.ts';
import { recall } from '../../cluster/policy/updateTurn.ts';
import { verifyDefinition } from '../../cluster/quorum-disk/verifyDefinition.ts';
import { readProgress, readResult } from '../../cluster/run-files/selfTest.ts';
import { keepTrial } from '../../cluster/run-files/trials.ts';
import type { SelfTests } from '../../ports/selfTests.ts';
import { checkTrial } from '../../protection/trials/check.ts';
import type { TrialCandidate } from '../../protection/trials/due.ts';
import { hostFingerprintOf } from '../../protection/trials/hostFingerprint.ts';
import { tryVm } from '../../protection/trials/tryVm.ts';
import { vmWork } from '../../protection/trials/urgentWork.ts';
import type { Turn } from './turn.ts';

/** Tests give way to backups and migrations, on this host and on the one that receives the test VM. */
const patienceMs = 30 * minuteMs;
const retryMs = 10_000;
const asking = { timeoutMs: 15_000 };

const mend = (self: string): string =>
  `Install a mended package on ${self}, or go back to the former one and hold it back on all hosts.`;

/** Only tests that have run since the installation count. */
export async function prove(turn: Turn): Promise<void> {
  const { host, self, signal } = turn;
  // With a QEMU that crashes, libvirt already fails to say what it can run.
  const explain = (error: unknown): never => {
    const { kind, message } = toErrorInfo(error);
    if (kind !== 'tool-failed') throw error;
    throw new MinimeError({
      kind,
      message: `${self} cannot start VMs after its update.`,
      cause: `${message.replace(/\.$/, '')}.`,
      remedy: mend(self),
    });
  };
  await turn.until(5 * minuteMs, () => host.hypervisor.version().then(() => undefined, explain));
  await turn.until(patienceMs, async () => {
    const { obstacles, postponed } = await checkTrial(host, signal).catch(explain);
    mustHaveStarted(self, 'A plain VM', obstacles);
    return postponed === undefined ? undefined : busy(self, postponed);
  });
  const tests = host.selfTests;
  if (tests !== undefined) {
    await turn.note({ detail: `${self} tests itself.` });
    await turn.until(patienceMs, () => selfTest(turn, tests), retryMs);
  }
  await turn.note({ detail: `${self} tries the VMs that may come to it.` });
  let vms: TrialCandidate[] = [];
  await turn.until(patienceMs, async () => void (vms = await vmsToProve(turn)), retryMs);
  for (const vm of vms) await turn.until(patienceMs, () => trial(turn, vm), retryMs);
  await turn.advance('filling', { isUnproved: undefined });
}

const busy = (self: string, why: string): ErrorInfo => ({
  kind: 'busy',
  message: `${self} cannot prove its update now.`,
  cause: `${why.charAt(0).toUpperCase()}${why.slice(1).replace(/\.$/, '')}.`,
  remedy: 'Wait until that is over.',
});

function mustHaveStarted(self: string, vm: string, [obstacle]: readonly TrialObstacle[]): void {
  if (obstacle === undefined) return;
  throw new MinimeError({
    kind: 'tool-failed',
    message: `${vm} does not start on ${self} after its update.`,
    cause: [`Its trial start has failed: ${obstacle.title}.`, obstacle.cause].filter(Boolean).join(' '),
    remedy: [obstacle.remedy, mend(self)].filter(Boolean).join(' '),
  });
}

async function selfTest({ host, self, entry }: Turn, tests: SelfTests): Promise<ErrorInfo | undefined> {
  const sinceInstallation = async () => {
    const result = await readResult(host);
    const isOfNow = result?.fingerprint === (await tests.fingerprint());
    return isOfNow && result.report.at >= (entry.since ?? 0) ? result : undefined;
  };
  let result = await sinceInstallation();
  if (result === undefined || verdictOf(result.report) === 'incomplete') {
    const work = await vmWork(host);
    if (work !== undefined) return busy(self, work);
    await tests.run();
    result = await sinceInstallation();
  }
  if (result === undefined)
    return {
      ...busy(self, (await readProgress(host)).interrupted ?? 'its self-test has ended without a report'),
      remedy: `Run "vmcl self-test" on ${self} to see why.`,
    };
  const [failed] = result.failed;
  if (failed !== undefined)
    throw new MinimeError({
      kind: 'tool-failed',
      message: `The self-test of ${self} has failed at “${stepTitle(failed.step)}” after its update.`,
      cause: failed.cause,
      remedy: [failed.remedy, mend(self)].filter(Boolean).join(' '),
    });
  // The VM of the self-test runs only on x86-64. On other processors, the trial starts are the whole proof.
  if (process.arch !== 'x64' && result.report.steps[0]?.outcome === 'skipped') return undefined;
  const open = result.report.steps.find(({ outcome }) => outcome !== 'passed');
  return (
    open && busy(self, `its self-test has skipped “${stepTitle(open.step)}”. ${open.cause ?? ''}`.trim())
  );
}

/** The VMs that will return, and those that could start here before. Any other may never have fitted this host. */
async function vmsToProve({ host, self, run, entry }: Turn): Promise<TrialCandidate[]> {
  const passed = new Set((await recall(host))?.passed);
  const others = run.hosts.flatMap((each) => (each.host === self ? [] : each.host));
  const offers = others.map(async (home) => {
    const { vms, addresses } = await host.peers.call(home, 'trial.vms', {}, asking);
    return vms.map((vm) => ({ ...vm, home, addresses }));
  });
  return (await Promise.all(offers))
    .flat()
    .filter(({ uuid, definition }) => entry.ranHere?.includes(uuid) === true || passed.has(definition));
}

async function trial(
  { host, self, signal }: Turn,
  { uuid, name, home, addresses }: TrialCandidate,
): Promise<ErrorInfo | undefined> {
  const { definition: file } = await host.peers.call(home, 'trial.vm', { uuid }, asking);
  // The VM has been removed or moved on since.
  if (file === undefined) return undefined;
  const definition = await verifyDefinition(host, home, Buffer.from(file, 'base64'));
  if (typeof definition === 'string') return busy(self, definition);
  try {
    const hostFingerprint = await hostFingerprintOf(host);
    const tried = await tryVm(host, { home, addresses, definition, hostFingerprint }, signal, vmWork);
    await keepTrial(host, tried);
    mustHaveStarted(self, name, tried.obstacles);
    return undefined;
  } catch (error) {
    if (signal.aborted || toErrorInfo(error).kind !== 'cancelled') throw error;
    return busy(self, (await vmWork(host)) ?? 'other work has ended a trial start');
  }
}
