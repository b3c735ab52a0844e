import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { type SelfTestState, stepTitle, type VmAbilities } from '../../../contract/host-api/selfTest.ts';
import { expectVm } from '../../cluster/run-files/expectedVms.ts';
import { readProgress, readResult } from '../../cluster/run-files/selfTest.ts';
import { configOf, type Host, nodeNameOf } from '../../host.ts';
import { type SelfTests, testVmOf } from '../../ports/selfTests.ts';
import { vmWork } from '../../protection/trials/urgentWork.ts';

/** What consoles and other hosts ask about self-tests. */

export function testsOf({ selfTests }: Host): SelfTests {
  if (selfTests !== undefined) return selfTests;
  throw new MinimeError({ kind: 'unsupported', message: 'A simulated host has nothing to test.' });
}

export async function mustBeIdle(host: Host): Promise<void> {
  const work = await vmWork(host);
  if (work === undefined) return;
  throw new MinimeError({
    kind: 'busy',
    message: `This host cannot test itself now, because ${work}.`,
    remedy: 'Try again when that is over.',
  });
}

/** Resolves once a test runs. */
export async function startSelfTest(host: Host, signal?: AbortSignal): Promise<void> {
  const runs = async (): Promise<boolean> => (await readProgress(host)).step !== undefined;
  await configOf(host);
  if (await runs()) return;
  await mustBeIdle(host);
  const before = await readResult(host);
  const ended = testsOf(host)
    .run()
    .then(() => true);
  do {
    if ((await Promise.race([ended, host.clock.sleep(100, signal)])) !== true) continue;
    if ((await readResult(host))?.report.at !== before?.report.at) return;
    throw new MinimeError({
      kind: 'tool-failed',
      message: 'The self-test did not begin.',
      remedy: 'Run vmcl self-test on the host to see why.',
    });
  } while (!(await runs()));
}

export async function expectTestVm(host: Host, from: string): Promise<VmAbilities> {
  const tests = testsOf(host);
  await mustBeIdle(host);
  const abilities = await tests.abilities();
  await expectVm(host, from, testVmOf(from));
  await tests.remove(testVmOf(from));
  return abilities;
}

export const isTestVmLeaving = async (host: Host, uuid: string, to: string): Promise<boolean> =>
  uuid === testVmOf(await nodeNameOf(host)).uuid && (await readProgress(host)).to === to;

/** Failures are only warnings: an error would stop the update that may mend them. */
export async function readSelfTest(
  host: Host,
  self: string,
): Promise<{ selfTest?: SelfTestState; problems: Finding[] }> {
  if (host.selfTests === undefined) return { problems: [] };
  const { step, interrupted } = await readProgress(host);
  // A system disk that cannot be read is a problem of its own.
  const result = await readResult(host).catch(() => undefined);
  return {
    selfTest: { step, interrupted, report: result?.report },
    problems: (result?.failed ?? []).map(
      ({ step: subject, cause, remedy = 'See journalctl --unit minime-agent.' }) => ({
        id: 'self-test-failed',
        severity: 'warning',
        host: self,
        subject,
        title: `The self-test of ${self} failed at “${stepTitle(subject)}”.`,
        cause,
        remedy,
      }),
    ),
  };
}
