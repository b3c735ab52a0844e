import { toErrorInfo } from '../../../contract/errors.ts';
import type { DispatchCallParams, DispatchCallResult } from '../../../contract/host-api/dispatchProtocol.ts';
import type { Trial } from '../../../contract/vm/trial.ts';
import { withTimeout } from '../../../util/time.ts';
import { fingerprint } from '../../cluster/quorum-disk/format.ts';
import { verifyDefinition } from '../../cluster/quorum-disk/verifyDefinition.ts';
import { keepTrial, readTrials } from '../../cluster/run-files/trials.ts';
import { type Host, nodeNameOf } from '../../host.ts';
import { hostFingerprintOf } from './hostFingerprint.ts';
import { trialJudge, tryVm } from './tryVm.ts';
import { vmWork } from './urgentWork.ts';

const checkMs = 15_000;
const askMs = 4000;

/**
 * What prevents a VM of `home` from starting here, according to the last trial of this definition. If there
 * was none, runs one now, and keeps the result for a failover.
 */
export async function drillCheck(
  host: Host,
  { home, definition }: DispatchCallParams<'drill.check'>,
): Promise<DispatchCallResult<'drill.check'>> {
  const verdict = await verifyDefinition(host, home, Buffer.from(definition, 'base64'));
  if (typeof verdict === 'string') return { problems: [verdict] };
  const self = await nodeNameOf(host);
  const problemsOf = ({ obstacles }: Pick<Trial, 'obstacles'>): { problems: string[] } => ({
    problems: obstacles.map(({ title }) => `${self}: ${title}.`),
  });
  const last = (await readTrials(host)).find(({ uuid }) => uuid === verdict.uuid);
  if (last?.definition === fingerprint(verdict) && (await trialJudge(host))(last)) return problemsOf(last);
  const busy = await vmWork(host);
  if (busy !== undefined) return { problems: [`${self} has not tried it yet: ${busy}.`] };
  const tooLong = new AbortController();
  try {
    const [{ addresses }, hostFingerprint] = await Promise.all([
      host.peers.call(home, 'trial.vms', {}, { timeoutMs: askMs }),
      hostFingerprintOf(host),
    ]);
    const vm = { home, addresses, definition: verdict, hostFingerprint };
    const trial = tryVm(host, vm, tooLong.signal, vmWork);
    const done = await withTimeout(trial, checkMs, {
      clock: host.clock,
      message: 'libvirt does not answer.',
    });
    await keepTrial(host, done);
    return problemsOf(done);
  } catch (error) {
    tooLong.abort();
    return { problems: [toErrorInfo(error).message] };
  }
}
