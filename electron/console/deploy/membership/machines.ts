import type { DeployContext } from '../context.ts';
import { probeOf } from '../facts/probe.ts';
import { QDEVICE_KEYS, QNETD } from '../plan/witness.ts';

type Connected = Pick<DeployContext, 'hosts' | 'signal'>;

export const MACHINE_ID = '/etc/machine-id';
/** A host that has nothing to do with the cluster may hang, and must not hold a change up. */
const LOOK_MS = 15_000;

/** Undefined if the host is not connected, or does not give the file. */
export async function textOn(hostId: string, path: string, context: Connected): Promise<string | undefined> {
  const remote = context.hosts.get(hostId);
  if (remote === undefined) return undefined;
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(LOOK_MS)]);
  const text = await probeOf(remote, signal)
    .text(path)
    .catch(() => null);
  return text?.trim();
}

/**
 * Finds a machine among all connected hosts by the content of a file, and returns its inventory ID. Undefined
 * unless exactly one has that content: a clone, or an impostor, must not be taken for it.
 */
export async function hostWith(
  path: string,
  content: string | undefined,
  context: Connected,
): Promise<string | undefined> {
  if (content === undefined || content === '') return undefined;
  const hostIds = [...context.hosts.keys()];
  const texts = await Promise.all(hostIds.map((hostId) => textOn(hostId, path, context)));
  const [found, another] = hostIds.filter((_, index) => texts[index] === content);
  return another === undefined ? found : undefined;
}

/** Finds the inventory ID of the witness of these hosts. Each of them has its certificate. */
export async function presentWitness(
  members: readonly { hostId: string }[],
  context: Connected,
): Promise<string | undefined> {
  const certificates = await Promise.all(
    members.map(({ hostId }) => textOn(hostId, `${QDEVICE_KEYS}/witness.crt`, context)),
  );
  return await hostWith(`${QNETD}/qnetd-cacert.crt`, certificates.find(Boolean), context);
}
