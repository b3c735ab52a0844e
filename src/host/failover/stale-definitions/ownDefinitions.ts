import { toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { withTimeout } from '../../../util/time.ts';
import { changeMoved, type MovedVm, movedOrNone } from '../../cluster/quorum-disk/movedVms.ts';
import { ownDisk } from '../../cluster/quorum-disk/ownDisk.ts';
import { onlineMembers } from '../../cluster/survey/members.ts';
import { survey } from '../../cluster/survey/survey.ts';
import type { Host } from '../../host.ts';
import { writeFailure } from '../../protection/sync/findings.ts';
import { noteLateMoves } from '../../protection/sync/lateMoves.ts';
import { replicaSources } from '../../replicas/records.ts';
import { commitTo } from '../../store/homeState.ts';
import { isRedundant, standingOf } from '../../store/register/entry.ts';
import { knownCopies } from '../../store/register/entryFiles.ts';
import { decideMoved, type MovedDecision } from './decideMoved.ts';
import { staleNotRemoved } from './findings.ts';
import { forgetVm } from './forgetVm.ts';

/**
 * Undefines copies here of VMs that other hosts have, going by the list of moved VMs. Resolves with the
 * findings about copies that it kept, and about what failed: the other VMs of this host must not wait for that.
 * Rejects if the hypervisor does not answer.
 */
export async function clearMoved(host: Host, self: string): Promise<Finding[]> {
  const disk = await ownDisk(host);
  if (disk === undefined) return [];
  await host
    .exclusively('sync', () => noteLateMoves(host, disk))
    .catch((error: unknown) =>
      host.log.warn({ error }, 'cannot write earlier migrations to the quorum disk yet'),
    );
  const before = await movedOrNone(disk);
  if (before.every(({ state }) => state !== 'away')) return [];
  const { surveys } = await survey(host.peers, host.clock, await onlineMembers(host.engine));
  const record = await knownCopies(host);
  // Otherwise such a VM would leave the list as an outdated copy, and never come home.
  if (
    (await replicaSources.all(host)).some(
      ({ uuid, copyId }) => standingOf(record.get(uuid), copyId) === 'outdated',
    )
  )
    await withTimeout(host.backupWork.do('retire-copies', {}), 30_000, { clock: host.clock }).catch(
      (error: unknown) => host.log.warn({ error }, 'cannot set aside the old copies of replicated VMs'),
    );
  const kept: Finding[] = [];
  await host.exclusively('sync', async () => {
    const vms = await host.hypervisor.vms();
    const decisions = decideMoved(self, await movedOrNone(disk), vms, surveys, await knownCopies(host));
    const what = new Map(decisions.map((decision) => [decision.uuid, decision.what]));
    for (const decision of decisions) {
      const { uuid } = decision;
      if ('problem' in decision && decision.problem !== undefined) kept.push(decision.problem);
      if (decision.what !== 'undefine') continue;
      try {
        await host.hypervisor.undefine(uuid);
      } catch (error) {
        const name = vms.find((vm) => vm.uuid === uuid)?.name ?? uuid;
        kept.push(staleNotRemoved(self, name, toErrorInfo(error).message));
        what.set(uuid, 'keep');
      }
    }
    try {
      await commitTo(host, disk, (open) => changeMoved(open, (moved) => afterClearing(moved, what)));
    } catch (error) {
      kept.push(writeFailure(self, 'the list of moved VMs', error as NodeJS.ErrnoException));
    }
  });
  return kept;
}

const afterClearing = (
  moved: readonly MovedVm[],
  what: ReadonlyMap<string, MovedDecision['what']>,
): MovedVm[] =>
  moved
    .filter(({ uuid }) => what.get(uuid) !== 'home')
    .map((entry) => {
      const decided = what.get(entry.uuid);
      return decided === 'undefine' || decided === 'cleared' ? { ...entry, state: 'cleared' } : entry;
    });

/**
 * Forgets VMs that are defined here but run elsewhere, of which the list of moved VMs does not tell: they ran here
 * when this host died, or the note of their move was lost. False if some are left, or if a host did not answer.
 */
export async function forgetStrays(host: Host): Promise<boolean> {
  const disk = await ownDisk(host);
  if (disk === undefined) return true;
  const moved = new Set((await movedOrNone(disk)).map(({ uuid }) => uuid));
  const off = (await host.hypervisor.vms()).filter(
    ({ uuid, state, persistent }) => persistent && state === 'shut-off' && !moved.has(uuid),
  );
  if (off.length === 0) return true;
  const others = (await onlineMembers(host.engine)).filter((name) => name !== disk.home);
  const { surveys, silent } = await survey(host.peers, host.clock, others);
  let left = silent.length;
  const record = await knownCopies(host);
  for (const copy of off) {
    const { uuid, name } = copy;
    const runner = surveys.find(({ running }) => running.some((vm) => vm.uuid === uuid));
    if (runner === undefined || !isRedundant(record.get(uuid), copy, runner)) continue;
    const holder = runner.host;
    const { forgotten, reason } = await forgetVm(host, { uuid, holder });
    if (forgotten) continue;
    left++;
    host.log.warn({ vm: name, holder, reason }, 'keeping the stale copy of a VM that runs elsewhere');
  }
  return left === 0;
}
