import type { VmRecord } from '../../ports/hypervisor.ts';
import { judgePortability, type PortabilityView } from '../../protection/portability/findings.ts';
import type { PeerFacts } from '../../protection/portability/peerFacts.ts';
import { cpuShortfall } from '../../protection/portability/processors.ts';
import { sharing } from '../../util/sharedPaths.ts';

export interface LiveFitness {
  /** Why it cannot be moved anywhere. */
  unmovable?: string;
  excluded: { host: string; reason: string }[];
}

/** What rules out a live migration: everything that rules out a start elsewhere, and a different CPU. */
export function liveFitness(vm: VmRecord, view: PortabilityView): LiveFitness {
  const unmovable = reasonByState(vm) ?? reasonByDevice(vm) ?? errorsWith(vm, view, view.peers);
  if (unmovable !== undefined) return { unmovable, excluded: [] };
  const excluded = [...view.peers].flatMap(([host, facts]) => {
    // Each host is checked as if it were the only other one, to find out what that host lacks.
    const lacks = errorsWith(vm, view, new Map([[host, facts]]))?.replace(/No other host has/g, 'It lacks');
    const reason = lacks ?? cpuReason(vm, view, facts);
    return reason === undefined ? [] : [{ host, reason }];
  });
  return { excluded };
}

/** A cold start on another host can use an equal device, but nothing transfers the state of a device. */
function reasonByDevice({ spec }: VmRecord): string | undefined {
  const [device] = spec.hostDevices;
  return device === undefined ? undefined : `It has a device of its host: ${device.name}`;
}

function reasonByState({ state }: VmRecord): string | undefined {
  switch (state) {
    case 'running':
    case 'paused':
      return undefined;
    case 'suspended':
      return 'Its guest sleeps (suspended to memory), and a sleeping guest cannot be moved';
    case 'shutting-down':
      return 'It is shutting down';
    case 'shut-off':
    case 'crashed':
      return 'It does not run';
    case 'unknown':
      return 'The hypervisor does not report its state';
  }
}

function errorsWith(
  vm: VmRecord,
  view: PortabilityView,
  peers: PortabilityView['peers'],
): string | undefined {
  const disks = vm.spec.disks.map((disk) => ({
    ...disk,
    optional: disk.optional || disk.optionalLive === true,
  }));
  const errors = judgePortability({ ...vm, spec: { ...vm.spec, disks } }, { ...view, peers })
    .findings.filter(({ severity }) => severity === 'error')
    .map(({ title }) => title.replace(/\.$/, ''));
  return errors.length === 0 ? undefined : errors.join('; ');
}

/**
 * A guest that uses the host's own CPU model would suddenly run on a different CPU. libvirt itself only
 * checks named models and `host-model`, which becomes a named model when the VM starts.
 */
function cpuReason({ spec }: VmRecord, { own }: PortabilityView, other: PeerFacts): string | undefined {
  const bare = spec.cpu.mode === 'host-passthrough' || spec.cpu.mode === 'maximum';
  if (!spec.accelerated || !bare || own === undefined) return undefined;
  const shortfall = cpuShortfall(own, other);
  return shortfall && `The VM has the CPU of its host (${spec.cpu.mode}), and the CPU there ${shortfall}`;
}

/** True if every disk that the VM may write to is known to be on storage that all hosts share. */
export const disksAreShared = ({ spec }: VmRecord, view: PortabilityView): boolean =>
  spec.disks
    .filter(({ device, source }) => source !== undefined && (device === 'disk' || device === 'lun'))
    .every(({ source }) => source === undefined || sharing(source, view) === 'yes');
