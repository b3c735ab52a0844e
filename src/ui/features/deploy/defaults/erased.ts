import type { HostFacts } from '../../../../contract/deployment/deployment.ts';
import type { DeployDraft } from '../draft/draft.ts';
import { type CommonDevice, commonDevices, isQuorumDisk } from './devices.ts';

/** The details are known only if all hosts see the device. */
export type ErasedDevice = Pick<CommonDevice, 'path'> & Partial<CommonDevice>;

/**
 * Selected devices that deployment may overwrite. Quorum disks are formatted only once. Preflight refuses
 * quorum disks of other clusters, as it refuses any other data.
 */
export function erasedDevices(draft: DeployDraft, facts: Record<string, HostFacts>): ErasedDevice[] {
  const known = commonDevices(draft.hostIds.flatMap((id) => facts[id] ?? []));
  const chosen = [
    ...(draft.quorumDisks === 'device' ? draft.hostIds.map((id) => draft.quorumDevices[id] ?? '') : []),
    ...(draft.fencing === 'sbd-disk' ? draft.poisonPillDisks : []),
  ];
  return [...new Set(chosen.map((path) => path.trim()))]
    .filter((path) => path !== '')
    .map((path): ErasedDevice => known.find((device) => device.path === path) ?? { path })
    .filter(({ content }) => !isQuorumDisk(content ?? null));
}
