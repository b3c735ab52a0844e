import { leftText, turnOf, type UpdateRun } from '../../../contract/cluster/update.ts';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { type Finding, inSentences } from '../../../contract/finding.ts';
import { count } from '../../../util/words.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { notifyInBackground } from '../../cluster/notify/send.ts';
import { updateRecord } from '../../cluster/policy/updateTurn.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import type { Host } from '../../host.ts';
import { findingOf } from '../../util/findingOf.ts';

/** Changes the run by compare-and-swap. Only the host whose change has counted tells the admins of it. */
export async function changeRun(
  host: Host,
  change: (run: UpdateRun | null, now: number) => UpdateRun | null,
  by?: string,
): Promise<UpdateRun | null> {
  const seen: { before: UpdateRun | null } = { before: null };
  const after = await updateRecord.change(host.engine, (run) => {
    seen.before = run;
    return change(run, Math.floor(host.clock.now()));
  });
  if (after !== null && after !== seen.before) await announce(host, seen.before, after, by);
  return after;
}

async function announce(host: Host, before: UpdateRun | null, run: UpdateRun, by?: string): Promise<void> {
  const note = (text: string, more: object = {}): Promise<unknown> =>
    noteEvent(host, { kind: 'update', severity: 'info', text, by, ...more });
  if (before?.id !== run.id) return void (await note('The update of all hosts has begun.'));
  const finished = run.hosts.find((each) => each.host === turnOf(before)?.host && each.step === 'done');
  if (finished !== undefined) {
    const reboot = finished.hasRebooted === true ? ', has rebooted,' : ',';
    const text = `${finished.host} has installed ${count(finished.packages ?? 0, 'update')}${reboot} and is back in service.`;
    await note(text, { host: finished.host });
  }
  if (before.state === run.state) return;
  const details = run.hosts.map(leftText);
  if (run.state === 'running') await note('The update of all hosts continues.');
  else if (run.state === 'done') await note('All hosts are updated.');
  else if (run.state === 'closed')
    await note('The update of all hosts was closed before its end.', { details });
  else {
    const { title, cause = '', remedy = '' } = stopFinding(run);
    notifyInBackground(host, { kind: 'update-stopped', title, lines: [cause, remedy] });
    await note(title, { severity: 'error', details: [failureText(run.failure), ...details] });
  }
}

const failureText = (failure: ErrorInfo | undefined): string =>
  failure === undefined ? '' : inSentences({ title: failure.message, cause: failure.cause });

const stopFinding = (run: UpdateRun): Finding => ({
  id: 'update-stopped',
  severity: 'error',
  title: `The update of all hosts has stopped at ${turnOf(run)?.host}.`,
  cause: [failureText(run.failure), ...run.hosts.map(leftText)].join(' '),
  remedy:
    `${run.failure?.remedy ?? ''} Then continue the update, or close it: "vmcl update continue" or "vmcl update cancel".`.trim(),
});

function pauseFinding(run: UpdateRun): Finding {
  const { host, stoppedVms = [] } = turnOf(run) ?? {};
  const off = stoppedVms.length === 0 ? '' : ` Still shut down: ${stoppedVms.join(', ')}.`;
  return {
    id: 'update-paused',
    severity: 'warning',
    title: `The update of all hosts waits at ${host}.`,
    cause: `It takes no further step while high availability is paused.${off}`,
    remedy: 'Resume high availability on the Overview, or with "vmcl ha resume".',
  };
}

/** The part of the section `policy`. It never rejects, since the policy must still be shown. */
export async function readUpdate(host: Host): Promise<{ update?: UpdateRun; problems: Finding[] }> {
  try {
    const update = await updateRecord.read(host.engine);
    if (update === null) return { problems: [] };
    if (update.state === 'running' && (await isPaused(host)))
      return { update, problems: [pauseFinding(update)] };
    return { update, problems: update.state === 'stopped' ? [stopFinding(update)] : [] };
  } catch (error) {
    if (toErrorInfo(error).kind !== 'unsupported') return { problems: [] };
    return { problems: [findingOf(error, { id: 'update-unreadable', severity: 'warning' })] };
  }
}
