import { toErrorInfo } from '../../../contract/errors.ts';
import type { KvmMove } from '../../../contract/host-api/kvmMove.ts';
import { dayMs, minuteMs } from '../../../util/units.ts';
import { size } from '../../../util/words.ts';
import { advance, isTransient, tell } from './advance.ts';
import { type Step, whyReadWhole } from './copying.ts';
import { repositoryOf } from './preconditions.ts';
import { comparisonProblem } from './problems.ts';

/** The last passes of a move trust change tracking. This finds what it has missed, while the old files still have it. */
export async function compareOldFiles(step: Step): Promise<void> {
  const { host, move, signal, show } = step;
  let comparison: KvmMove['comparison'];
  try {
    comparison = await compare(step);
  } catch (error) {
    signal.throwIfAborted();
    const info = toErrorInfo(error);
    if (isTransient(info) && host.clock.now() - move.since < dayMs) {
      show(`Waiting to compare its old files. ${info.message}`);
      return await host.clock.sleep(minuteMs, signal);
    }
    comparison = { outcome: 'unknown', text: `${info.message} ${info.cause ?? ''}`.trim() };
  }
  await advance(host, move, { comparison, stuck: undefined });
  for (const { title, cause = '', remedy } of comparisonProblem({ ...move, comparison }))
    tell(host, title, { kind: 'storage', message: cause, remedy });
}

async function compare(step: Step): Promise<KvmMove['comparison']> {
  const { host, move, signal, show } = step;
  const { uuid: vm, from, vmx, point = '' } = move;
  // Without change tracking, the last pass has done it.
  if ((await whyReadWhole(step, point)).every(Boolean)) return { outcome: 'same' };
  const what = 'Comparing its old files';
  show(what);
  const { different } = await host.backupWork.do(
    'compare-vmware',
    { folder: await repositoryOf(step), vm, point, host: from, vmx },
    { signal, onProgress: ({ share }) => show(what, share) },
  );
  const text = different.map(({ target, bytes }) => `Up to ${size(bytes)} of ${target} differ.`).join(' ');
  return different.length === 0 ? { outcome: 'same' } : { outcome: 'differs', text };
}
