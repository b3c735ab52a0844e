import { parseDomain } from '../../adapters/linux/libvirt/definitions/domainXml.ts';
import { type Definition, fingerprint } from '../../cluster/quorum-disk/format.ts';
import type { KeptTrial } from '../../cluster/run-files/trials.ts';
import type { Host } from '../../host.ts';
import type { TrialResult } from '../../ports/hypervisor.ts';
import { networksOf } from '../../ports/uplinks.ts';
import { isReplicated, replicaSettings } from '../../replicas/settings.ts';
import { isSameFile } from '../portability/sameFile.ts';
import { unlessUrgent, urgentWork } from './urgentWork.ts';

export interface VmToTry {
  home: string;
  /** IP addresses of the home host. */
  addresses: readonly string[];
  definition: Definition;
  /** See `hostFingerprintOf`. */
  hostFingerprint: string;
}

/**
 * Tries a VM of another host here. Rejects like `VmTrials.run`, also as soon as something begins that is more urgent
 * according to `find`.
 */
export async function tryVm(
  host: Host,
  { home, addresses, definition, hostFingerprint }: VmToTry,
  signal: AbortSignal,
  find: typeof urgentWork = urgentWork,
): Promise<KeptTrial> {
  const replicated = await isReplicated(host, definition.uuid);
  const origin = {
    host: home,
    addresses,
    isReplicated: replicated,
    hasSameFile: (path: string) => isSameFile(host, home, path),
  };
  const start = (urgent: AbortSignal): Promise<TrialResult> =>
    host.exclusively('trial', () =>
      host.hypervisor.trials.run(definition.content, origin, { signal: urgent, hostFingerprint }),
    );
  const result = await unlessUrgent(host, signal, start, find);
  const { uuid, name } = definition;
  return {
    uuid,
    name,
    home,
    at: host.clock.now(),
    hostFingerprint,
    definition: fingerprint(definition),
    networks: networksIn(definition.content.xml),
    ...(replicated && { replicated }),
    ...result,
  };
}

/**
 * Tells whether a trial still holds, as far as no fingerprint shows that. `cachedHost` may answer from its
 * last known state.
 */
export async function trialJudge(
  host: Host,
  cachedHost: Host = host,
): Promise<(trial: KeptTrial) => boolean> {
  const { vms: wishes } = await replicaSettings(host);
  const uuids = new Map((await cachedHost.hypervisor.vms()).map(({ name, uuid }) => [name, uuid]));
  return ({ uuid, name, obstacles, replicated = false }) => {
    const hasLostName = obstacles.length === 0 && (uuids.get(name) ?? uuid) !== uuid;
    return replicated === uuid in wishes && !hasLostName;
  };
}

function networksIn(xml: string): string[] {
  try {
    return networksOf(parseDomain(xml).nics);
  } catch {
    // The trial itself reports a definition that cannot be read.
    return [];
  }
}
