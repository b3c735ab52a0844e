import { MinimeError } from '../../../../../contract/errors.ts';
import type { VmwareVm } from '../../../../../contract/vmware/vmwareState.ts';
import { systemClock } from '../../../../ports/clock.ts';
import { otherTaskMs } from '../../../../ports/vmware.ts';
import { until } from '../../wire/until.ts';
import { newFailure, recentTasks } from '../api/tasks.ts';
import {
  cannot,
  faultIn,
  hasFailed,
  mentionsLock,
  metOtherTask,
  type Outcome,
  troubleIn,
} from '../shell/output.ts';
import { type Context, notInTime, vmOf } from './context.ts';

/** A command that may take minutes, and may return before or after the host has done the work. */
export interface VmTask {
  /** Such as `start web`. */
  what: string;
  command: string;
  /** Matches the `descriptionId` of the host's task. */
  kind: RegExp;
  limitMs: number;
  /** The first look waits so long for the end of the command. Not for work that is done for many VMs at once. */
  usualMs?: number;
  /** `hasEnded`: the command. `ranMs`: since its start. */
  isDone(vm: VmwareVm, hasEnded: boolean, ranMs: number): Promise<boolean> | boolean;
  /** More about a failure of which neither the command nor a task tells. */
  explain?(): Promise<string>;
}

export async function runTask(context: Context, id: string, task: VmTask): Promise<void> {
  const { api, jobs, name } = context;
  const earlier = await api.use((session) => recentTasks(session, id));
  const failureAfter = async (outcome: Outcome): Promise<MinimeError | undefined> => {
    const error = await api.use((session) => newFailure(session, id, earlier, task.kind));
    if (error === undefined && !hasFailed(outcome)) return undefined;
    const fault = error?.type ?? faultIn(outcome.said);
    const more =
      fault === undefined && troubleIn(outcome.said) === 'tool-failed' ? await task.explain?.() : '';
    const said = `${outcome.said.trim()}\n${error?.said ?? more ?? ''}`;
    return cannot(name, task.what, said, mentionsLock(said) ? 'busy' : troubleIn(said, fault));
  };
  const job = await jobs.start(task.command);
  const began = performance.now();
  const ranMs = (): number => performance.now() - began;
  let outcome: Outcome | undefined;
  try {
    const isDone = await until(task.limitMs, async () => {
      if (outcome === undefined) {
        const { code, said } = await job.poll(Math.max(0, (task.usualMs ?? 0) - ranMs()));
        if (code !== undefined) outcome = { code, said };
      }
      if (await task.isDone(await vmOf(context, id), outcome !== undefined, ranMs())) return true;
      const failure = outcome === undefined ? undefined : await failureAfter(outcome);
      if (failure !== undefined) throw failure;
      return false;
    });
    if (!isDone) throw notInTime(context, task.what, task.limitMs);
  } finally {
    // A host that has gone silent must not delay the error.
    if (outcome === undefined) void job.forget();
    else await job.forget();
  }
}

/** Repeats work that the host refuses because its VM has another task. */
export async function afterOtherTask<T>(work: () => Promise<T>): Promise<T> {
  for (const end = performance.now() + otherTaskMs; ; await systemClock.sleep(1000)) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof MinimeError && metOtherTask(error)) || performance.now() > end) throw error;
    }
  }
}
