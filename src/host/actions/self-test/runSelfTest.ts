import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { isAlone } from '../../../contract/host-api/manifest.ts';
import { stepTitle, type VmAbilities } from '../../../contract/host-api/selfTest.ts';
import { asClause } from '../../../util/words.ts';
import { LibvirtHypervisor } from '../../adapters/linux/libvirt/libvirtHypervisor.ts';
import { removalOf } from '../../adapters/linux/self-test/linuxSelfTests.ts';
import {
  forgetCancel,
  keepResult,
  readProgress,
  type SelfTestResult,
  showProgress,
  whyCancelled,
} from '../../cluster/run-files/selfTest.ts';
import { configOf, type Host } from '../../host.ts';
import type { Runner } from '../../ports/runner.ts';
import { testVmOf } from '../../ports/selfTests.ts';
import { unlessUrgent, vmWork } from '../../protection/trials/urgentWork.ts';
import { isLocked } from '../../util/exclusively.ts';
import { BackupSteps } from './backupSteps.ts';
import { mustBeIdle, testsOf } from './calls.ts';
import { clusterSteps } from './clusterSteps.ts';
import { resultOf } from './report.ts';
import { runSteps } from './steps.ts';

interface Options {
  runner: Runner;
  signal: AbortSignal;
  tell: (line: string) => void;
}

/** For a test that the agent has just begun. */
const waitS = 300;

/** Tests this host, and keeps the result. Rejects with `busy` if it is cancelled or gives way to work for real VMs. */
export async function runSelfTest(host: Host, options: Options): Promise<SelfTestResult> {
  await configOf(host);
  if ((await readProgress(host)).step !== undefined) options.tell('Waiting for the self-test that runs now');
  // Waiting for the lock itself cannot be cancelled.
  let leftS = waitS;
  for (; leftS > 0 && (await isLocked(host, 'self-test')); leftS--)
    await host.clock.sleep(1000, options.signal);
  return await host.exclusively('self-test', () => unlessInterrupted(host, options), leftS);
}

async function unlessInterrupted(host: Host, options: Options): Promise<SelfTestResult> {
  await mustBeIdle(host);
  await forgetCancel(host);
  let why: string | undefined;
  const find = async (): Promise<string | undefined> =>
    (why ??= (await whyCancelled(host)) ?? (await vmWork(host)));
  try {
    const result = await unlessUrgent(
      host,
      options.signal,
      (signal) => test(host, { ...options, signal }),
      find,
    );
    await keepResult(host, result);
    return result;
  } catch (error) {
    const { kind, message } = toErrorInfo(error);
    const interrupted =
      kind === 'cancelled'
        ? `The self-test ended early, because ${asClause(why ?? 'it was cancelled')}.`
        : message;
    await showProgress(host, { interrupted });
    throw kind === 'cancelled' ? new MinimeError({ kind: 'busy', message: interrupted }) : error;
  }
}

async function test(host: Host, { runner, signal, tell }: Options): Promise<SelfTestResult> {
  const config = await configOf(host);
  const tests = testsOf(host);
  const fingerprint = await tests.fingerprint();
  const vm = testVmOf(config.nodeName);
  const hypervisor = new LibvirtHypervisor(runner, host.paths.run, () => host.config(), {
    shows: (uuid) => uuid === vm.uuid,
  });
  let known: VmAbilities | undefined;
  const abilities = async (): Promise<VmAbilities> => (known ??= await tests.abilities());
  const context = {
    host: { ...host, hypervisor },
    runner,
    tests,
    self: config.nodeName,
    vm,
    abilities,
    signal,
  };
  const onStep = (step: string): Promise<void> => {
    tell(stepTitle(step));
    return showProgress(host, { step });
  };
  const removal = removalOf(vm);
  try {
    const all = [...new BackupSteps(context).all, ...(isAlone(config) ? [] : clusterSteps(context))];
    const steps = await runSteps(host, all, { signal, onStep });
    return await resultOf(host, { fingerprint, steps, hasKvm: known?.hasKvm });
  } finally {
    await removal.run();
  }
}
