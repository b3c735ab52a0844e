import { z } from 'zod';
import { errorInfoSchema } from '../errors.ts';
import { findingSchema } from '../finding.ts';
import { copyLabelSchema } from '../vm/copies.ts';
import { vmwareReplicaSchema } from '../vm/replicas.ts';
import { vmwareSettingsSchema } from '../vmware/vmwareSettings.ts';
import { vmwareStateSchema, vmwareVmSchema } from '../vmware/vmwareState.ts';
import { kvmMoveSchema } from './kvmMove.ts';

/** What a VM asks of another ESXi host. */
export const vmwareNeedsSchema = z.object({
  /** IDs of the datastores with its files. */
  datastores: z.array(z.string()),
  /** 19 for `vmx-19`. */
  hardwareVersion: z.number(),
  /** Set if its host must be fenced first: one of its disks has no lock, or it is a VM of Workstation. */
  unlocked: z.literal(true).optional(),
  /** What ties it to its host, such as a passed device. */
  tie: z.string().optional(),
});
export type VmwareNeeds = z.infer<typeof vmwareNeedsSchema>;

export const vmwareVmViewSchema = vmwareVmSchema
  .pick({
    ...{ uuid: true, name: true, vmx: true, power: true, valid: true, memory: true, vcpus: true },
    ...{ cpuMhz: true, hasTools: true, heartbeat: true, tracksChanges: true, networks: true },
  })
  .extend({
    /** While it is not valid: the UUID that this `.vmx` had before, if that is known. */
    lastUuid: z.string().optional(),
    /** Bytes of all its disks. */
    size: z.number(),
    /** The names of its disks in backups: sda, … */
    disks: z.array(z.string()).optional(),
    /** Where each of these is attached: scsi0:0, … */
    slots: z.array(z.string()).optional(),
    /** Set if another copy is the VM. */
    outdated: z.literal(true).optional(),
    /** Set if its host starts it at a boot. */
    autostart: z.literal(true).optional(),
    /** Absent while it is not valid. */
    needs: vmwareNeedsSchema.optional(),
    /** Present if it is replicated. */
    replica: vmwareReplicaSchema.optional(),
    /** What limits its backups or a move. With an `error`, it is not backed up whole. */
    findings: z.array(findingSchema),
    /** Set if this copy is not the VM, or not the only one. Minime does not start it. */
    copy: copyLabelSchema.optional(),
  });
export type VmwareVmView = z.infer<typeof vmwareVmViewSchema>;

export const vmwareHostViewSchema = z.object({
  /** As in the settings. */
  name: z.string(),
  /** What it last said. Absent if it has never answered. */
  state: vmwareStateSchema
    .extend({
      /** Those that are registered on it. */
      vms: z.array(vmwareVmViewSchema),
    })
    .optional(),
  /** Present while it does not answer. `state` is then from before. */
  silent: z
    .object({
      /** Unix milliseconds. */
      since: z.number(),
      /** Why. */
      error: errorInfoSchema,
    })
    .optional(),
  /** Present as soon as it has missed a poll: when it last answered this keeper, in Unix milliseconds. */
  lastSeen: z.number().optional(),
  /** When all its `.vmx` files were last compared with their copies. */
  copiedAt: z.number().optional(),
  /** True until this keeper has asked it once: `state` is that of an earlier keeper. */
  unasked: z.boolean().optional(),
  /** True while its probe runs. */
  probing: z.boolean().optional(),
});
export type VmwareHostView = z.infer<typeof vmwareHostViewSchema>;

/** What the keeper sees. */
export const keeperViewSchema = z.object({
  /** One for each host in the settings. */
  hosts: z.array(vmwareHostViewSchema),
  /** What is being done for a move to KVM, by UUID. `share`: 0 to 1. */
  progress: z.record(z.string(), z.object({ step: z.string(), share: z.number().optional() })),
  /** For VMs that may fail over to KVM, by UUID: the time of the last restore point. What came later would be lost. */
  points: z.record(z.string(), z.number()).optional(),
});
export type KeeperView = z.infer<typeof keeperViewSchema>;

export const vmwareSectionSchema = z.object({
  /** The same on all hosts of the cluster. */
  settings: vmwareSettingsSchema,
  /** Moves to KVM, in the order in which they take turns. */
  moves: z.array(kvmMoveSchema),
  /** Present only on the host that looks after the VMware hosts now. */
  keeper: keeperViewSchema.optional(),
  /** Problems of the VMware hosts, their VMs and moves. Other hosts than the keeper report only tools that they lack, and a missing keeper. */
  problems: z.array(findingSchema),
});
export type VmwareSection = z.infer<typeof vmwareSectionSchema>;
