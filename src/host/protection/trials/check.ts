import { toErrorInfo } from '../../../contract/errors.ts';
import type { HostCallResult } from '../../../contract/host-api/hostProtocol.ts';
import type { Host } from '../../host.ts';
import type { TrialResult } from '../../ports/hypervisor.ts';
import type { HypervisorFacts } from '../../ports/hypervisorFacts.ts';
import { unlessUrgent, vmWork } from './urgentWork.ts';

/** Spells "minime" and "check" in ASCII. */
const uuid = '6d696e69-6d65-4000-8000-636865636b00';

/**
 * Starts a plain VM for a moment. This shows whether this host can start VMs at all: its distribution may
 * confine them in ways that we do not know. Does nothing while the host has VMs to start or to move.
 */
export async function checkTrial(host: Host, signal: AbortSignal): Promise<HostCallResult<'trial.check'>> {
  const postponed = await vmWork(host);
  if (postponed !== undefined) return { obstacles: [], milliseconds: 0, postponed };
  const xml = plainVm(await host.hypervisor.facts());
  const began = host.clock.elapsed();
  const start = (urgent: AbortSignal): Promise<TrialResult> =>
    host.exclusively('trial', () =>
      host.hypervisor.trials.run({ xml, tpm: [] }, { host: '', addresses: [] }, { signal: urgent }),
    );
  try {
    const { obstacles } = await unlessUrgent(host, signal, start, vmWork);
    return { obstacles, milliseconds: Math.round(host.clock.elapsed() - began) };
  } catch (error) {
    const { kind, message } = toErrorInfo(error);
    if (signal.aborted || !['cancelled', 'busy'].includes(kind)) throw error;
    return { obstacles: [], milliseconds: 0, postponed: (await vmWork(host)) ?? message };
  }
}

/** The trial gives it an empty disk. Without a machine type, QEMU takes its own default. */
const plainVm = ({ arch, acceleration }: HypervisorFacts): string =>
  [
    `<domain type='${acceleration ? 'kvm' : 'qemu'}'>`,
    `<uuid>${uuid}</uuid><name>minime-check</name>`,
    "<memory unit='MiB'>64</memory><vcpu>1</vcpu>",
    `<os><type arch='${arch}'>hvm</type></os>`,
    "<devices><disk type='file' device='disk'><target dev='vda' bus='virtio'/></disk>",
    "<graphics type='vnc'/></devices></domain>",
  ].join('\n');
