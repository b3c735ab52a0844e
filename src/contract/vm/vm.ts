import { z } from 'zod';

/**
 * The UUID of a VM, in lower case as libvirt prints it. Accepts any 128 bits, as libvirt does: VMs from
 * Unraid, VMware or an old virt-install may have none of the versions of RFC 9562 that `z.uuid` requires.
 */
export const vmUuidSchema = z.guid().toLowerCase();

export const vmStates = [
  'running',
  'paused',
  'shutting-down',
  'shut-off',
  'crashed',
  'suspended',
  'unknown',
] as const;
export type VmState = (typeof vmStates)[number];

/**
 * True if a VM in this state has a process, and so occupies its memory and disks. This includes paused VMs.
 */
export const isActive = (state: VmState): boolean =>
  state === 'running' || state === 'paused' || state === 'shutting-down' || state === 'suspended';

/** True if the guest is executing: neither paused nor suspended. */
export const isRunning = (state: VmState): boolean => state === 'running' || state === 'shutting-down';

/** True if the VM is confirmed to have no process. False for `unknown`. */
export const isOff = (state: VmState): boolean => state === 'shut-off' || state === 'crashed';

/** Why a VM is paused. */
export const pauseSchema = z.object({
  /**
   * `admin`: someone paused it. `no-space`, `io-error`: its storage is full, or fails. `busy`: it is being
   * migrated, saved or started. `fault`: the guest crashed, or its watchdog fired.
   */
  reason: z.enum(['admin', 'no-space', 'io-error', 'busy', 'fault', 'unknown']).catch('unknown'),
  /** Targets of the disks that failed, if the hypervisor reports them. */
  disks: z.array(z.string()).default([]),
});
export type Pause = z.infer<typeof pauseSchema>;

/** What an admin can do about a VM that a fault has paused. */
export const pauseRemedy = {
  'no-space': 'Free space on its storage, then resume it.',
  'io-error': 'Repair its storage, then resume it.',
  fault: 'Look at its console, then power it off and start it again.',
} as const;

/** True if a fault paused the VM and it stays paused until an admin intervenes. */
export const isStuck = (pause: Pause): pause is Pause & { reason: keyof typeof pauseRemedy } =>
  pause.reason in pauseRemedy;

/** Completes a sentence about a paused VM: "web is paused: its storage is full". */
export const pauseText: Readonly<Record<Pause['reason'], string>> = {
  admin: 'an admin paused it',
  'no-space': 'its storage is full',
  'io-error': 'its storage fails',
  busy: 'it is being migrated, saved or started',
  fault: 'its guest has crashed or hangs',
  unknown: 'the hypervisor gives no reason',
};
