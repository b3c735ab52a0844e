import { notStartedInPause } from '../../../contract/cluster/pause.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { policyOf, readPolicy } from '../../cluster/policy/policy.ts';
import { encodeDefinition } from '../../cluster/quorum-disk/format.ts';
import { isPaused } from '../../cluster/run-files/pause.ts';
import { releaseIfHeldBack } from '../../cluster/run-files/retries.ts';
import { mayRunVms } from '../../cluster/survey/fates.ts';
import { mustBeStartable } from '../../copies/gate.ts';
import { mustHaveNoOrder } from '../../copies/order.ts';
import { startVm } from '../../failover/start/startVm.ts';
import { configOf, type Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { ownDefinition } from '../../protection/sync/ownDefinition.ts';
import { isReplicated } from '../../replicas/settings.ts';
import { hasLocalDisks } from '../../util/sharedPaths.ts';
import { each, type Problems } from './each.ts';

/**
 * Starts VMs of this host as a failover does: two starts of the same VM wait for each other, and a start that
 * hangs is given up. Once they run, the cluster keeps them running.
 */
export async function start(host: Host, vms: readonly VmRecord[]): Promise<Problems> {
  const config = await configOf(host);
  const { startsPerHost, startTimeoutS: timeoutS } = policyOf(await readPolicy(host)).failover;
  const key = await host.clusterKey();
  return await each(vms, startsPerHost, async (vm) => {
    await mustHaveNoOrder(host, vm);
    await mustBeStartable(host, vm, { thorough: true });
    await mustNotHaveFailedOver(host, vm);
    const definition = encodeDefinition(await ownDefinition(host, config, vm), key).toString('base64');
    // This request is not sent anywhere, so it cannot arrive late.
    const until = Number.POSITIVE_INFINITY;
    const end = await startVm(host, { home: config.nodeName, definition, timeoutS, until });
    if (end.outcome === 'running') return await releaseIfHeldBack(host, vm.uuid);
    throw new MinimeError({
      kind: 'tool-failed',
      message: `${vm.name} could not be started on ${config.nodeName}.`,
      ...(end.outcome === 'late' ? {} : { cause: end.reason }),
    });
  });
}

/** A host without quorum does not learn that the others have taken it for dead, and have started its VMs. */
async function mustNotHaveFailedOver(host: Host, { uuid, name, spec }: VmRecord): Promise<void> {
  const { quorate, members } = await host.engine.state();
  if (quorate) return;
  const [{ nodeName, sharedFolders = [] }, mounts] = await Promise.all([
    configOf(host),
    host.machine.mounts(),
  ]);
  if (hasLocalDisks(spec, { mounts, sharedFolders }) && !(await isReplicated(host, uuid))) return;
  const absent = members.flatMap((member) => (member.online || member.name === nodeName ? [] : member.name));
  const unknown = await mayRunVms(host, absent);
  if (unknown.length === 0) return;
  if (await isPaused(host)) throw new MinimeError(notStartedInPause(name));
  throw new MinimeError({
    kind: 'conflict',
    message: `${name} was not started on ${nodeName}, because it may be running on ${unknown.join(' or ')}.`,
    cause: `${nodeName} has no quorum, so it cannot know of a failover.`,
    remedy: `Repair the network. For each host that is off, run "vmcl confirm-off HOST" on ${nodeName}.`,
  });
}
