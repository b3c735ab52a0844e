import { MinimeError } from '../../../contract/errors.ts';
import { isOff } from '../../../contract/vm/vm.ts';
import { policyForFailover } from '../../cluster/policy/policyInForce.ts';
import { encodeDefinition } from '../../cluster/quorum-disk/format.ts';
import { survey } from '../../cluster/survey/survey.ts';
import { mustAcceptVms, mustBeStartable } from '../../copies/gate.ts';
import { mustHaveNoOrder } from '../../copies/order.ts';
import { startOn } from '../../failover/kvm/start/starter.ts';
import { configOf, type Host } from '../../host.ts';
import type { VmRecord } from '../../ports/hypervisor.ts';
import { usesReplica } from '../../protection/portability/findings.ts';
import { PortabilityReader } from '../../protection/portability/reader.ts';
import { isSameFile } from '../../protection/portability/sameFile.ts';
import { ownDefinition } from '../../protection/sync/ownDefinition.ts';
import { disksByPlace, isSharedPath } from '../../util/sharedPaths.ts';
import { handOver, type MovedFrom, noteLeaving, noteStayed } from '../migration/handover.ts';
import { homeElsewhere } from '../migration/homeOf.ts';
import { circumstancesOf } from './circumstances.ts';
import { obstacleTo } from './obstacles.ts';

/** If the request arrives later than this, the other host does not start the VM. */
const arrivalLimitMs = 5000;

/**
 * Starts a VM that is off on this host on another one, as if it had been migrated there. Meanwhile no one can
 * start it here, and this host gives up nothing of it until the other host has secured it. Rejects with the
 * reason if the VM stays off.
 */
export async function startFromHere(
  host: Host,
  { uuid, name, to }: { uuid: string; name: string; to: string },
): Promise<void> {
  const config = await configOf(host);
  const { policy } = await policyForFailover(host);
  const { startTimeoutS: timeoutS } = policy.failover;
  const vm: MovedFrom = { uuid, name, to, chosen: true };
  /** False if another request has started it there while we waited for that one. It also hands the VM over. */
  const begun = async (): Promise<boolean> => {
    const { ahead, surveys } = await survey(host.peers, host.clock, [to]);
    if (surveys.some(({ running }) => running.some((one) => one.uuid === uuid))) return false;
    const copy = (await host.hypervisor.vms()).find((one) => one.uuid === uuid);
    if (copy === undefined || !isOff(copy.state)) throw notOff(name, config.nodeName);
    const { start, ...circumstances } = await circumstancesOf(host, [uuid]);
    // Maintenance forbids starts on this host, but VMs may leave it.
    const leaving = start === undefined ? {} : { start: { ...start, maintenance: false } };
    const obstacle = obstacleTo('start', copy, { ...circumstances, ...leaving });
    if (obstacle !== undefined) throw new MinimeError(obstacle);
    await mustAcceptVms(host, name, to);
    await mustHaveNoOrder(host, copy);
    await mustBeStartable(host, copy, { thorough: true });
    await mustNotLeaveDisks(host, copy, to);
    const definition = encodeDefinition(await ownDefinition(host, config, copy), await host.clusterKey());
    vm.home = await homeElsewhere(host, uuid);
    await noteLeaving(host, vm);
    const until = Math.floor(host.clock.now() + (ahead.get(to) ?? 0) + arrivalLimitMs);
    const dead = new AbortController().signal;
    const home = config.nodeName;
    const request = { host: to, home, belongsTo: vm.home ?? home, definition, timeoutS, until, dead };
    const result = await startOn(host.peers, host.clock, request);
    if (result.outcome === 'running') return true;
    // If the VM may still come up there, it stays marked as leaving, and the next moves find out what
    // happened.
    const isCertain = result.outcome !== 'unknown' && (result.outcome !== 'hung' || result.stopped);
    if (isCertain) await noteStayed(host, uuid);
    throw new MinimeError({
      kind: 'tool-failed',
      message: `${name} could not be started on ${to}.`,
      ...(result.outcome === 'late' ? {} : { cause: result.reason }),
    });
  };
  if (!(await host.exclusively(`start-${uuid}`, begun, timeoutS))) return;
  const left = await handOver(host, vm, { wanted: true });
  if (left !== undefined)
    host.log.warn({ vm: name, to, left }, 'cannot hand over a VM that was started elsewhere yet');
}

/**
 * The other host would take any file at the same path for the disk, such as that of an outdated copy. A
 * replicated VM starts there from its replica instead.
 */
async function mustNotLeaveDisks(host: Host, vm: VmRecord, to: string): Promise<void> {
  const view = await new PortabilityReader(host).view();
  if (usesReplica(vm, view)) return;
  for (const { path } of disksByPlace(vm.spec, (each) => isSharedPath(each, view))) {
    // This host may be the server from which the other one mounts the folder.
    if (path === undefined || (await isSameFile(host, to, path)) === true) continue;
    throw new MinimeError({
      kind: 'conflict',
      message: `${vm.name} was not started on ${to}, because its disk ${path} is only on this host.`,
      remedy:
        'Start it here. To start it elsewhere, move the disk to shared storage, or give the VM a replica.',
    });
  }
}

const notOff = (name: string, self: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `${name} was not started, because it is not off on ${self}.`,
  });
