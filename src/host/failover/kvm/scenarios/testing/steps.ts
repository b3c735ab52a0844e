import { type DispatchCallParams } from '../../../../../contract/host-api/dispatchProtocol.ts';
import { FailoverRig } from '../../../../../embedded/testing/failoverRig.ts';
import { type Peers } from '../../../../ports/peers.ts';
import { type FailoverWorld } from '../../model/deps.ts';
import { ownFailovers } from '../../owner.ts';

/*
 * Steps that the failover scenarios share. The host n2 is the owner unless a scenario passes another world.
 */

/** A signal that is never aborted. */
export const never = new AbortController().signal;

/**
 * Runs until nothing is left to do, or for some time after the end, since VMs that stay down are retried for
 * ever.
 */
export async function run(rig: FailoverRig, world?: FailoverWorld): Promise<void> {
  const stop = new AbortController();
  const work = ownFailovers(world ?? (await rig.world('n2')), stop.signal);
  const isOver = (): boolean => [...rig.records.values()].some(({ times }) => times.ended !== undefined);
  const ended = async (): Promise<void> => {
    while (!isOver()) await rig.clock.sleep(1000);
    await rig.clock.sleep(10_000);
  };
  await rig.clock.until(Promise.race([work, ended()]));
  stop.abort();
  await rig.clock.until(work);
}

/** The world of n2, whose requests to start a VM are changed on their way. */
export async function changingStarts(
  rig: FailoverRig,
  change: () => Partial<DispatchCallParams<'vm.start'>>,
): Promise<FailoverWorld> {
  const world = await rig.world('n2');
  const call: Peers['call'] = (host, name, params, options) =>
    world.peers.call(host, name, name === 'vm.start' ? { ...params, ...change() } : params, options);
  return { ...world, peers: { call, warmUp: () => world.peers.warmUp() } };
}

/** Returns the last record of a failover that was added to the rig. */
export const record = (rig: FailoverRig) => {
  const found = [...rig.records.values()].at(-1);
  if (found === undefined) throw new Error('no record was written');
  return found;
};

/** Returns the VM with this name from the last record. */
export const vmOf = (rig: FailoverRig, name: string) => {
  const found = record(rig).vms.find((vm) => vm.name === name);
  if (found === undefined) throw new Error(`${name} is not in the record`);
  return found;
};

/** Returns the IDs of the findings in the last record. */
export const ids = (rig: FailoverRig): string[] => record(rig).findings.map(({ id }) => id);
