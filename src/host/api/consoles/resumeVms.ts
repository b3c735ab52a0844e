import { MinimeError } from '../../../contract/errors.ts';
import { powerVms } from '../../actions/vms/power.ts';
import { type Host, nodeNameOf } from '../../host.ts';

/** Resumes paused VMs. Rejects if some could not be resumed, with the reason for each. */
export async function resumeVms(
  host: Host,
  uuids: readonly string[],
  { by, signal }: { by?: string | undefined; signal: AbortSignal },
): Promise<void> {
  const results = await powerVms(host, { uuids, action: 'resume', by }, signal);
  const problems = results.flatMap(({ problem }) => problem ?? []);
  if (problems.length === 0) return;
  const remedies = new Set(problems.flatMap(({ remedy }) => remedy ?? []));
  const self = await nodeNameOf(host);
  throw new MinimeError({
    kind: 'conflict',
    host: self,
    message: `${problems.length} of ${uuids.length} VMs could not be resumed on ${self}.`,
    cause: problems.map(({ message }) => message).join(' '),
    ...(remedies.size === 0 ? {} : { remedy: [...remedies].join(' ') }),
  });
}
