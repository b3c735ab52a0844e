import { z } from 'zod';
import { findingSchema } from '../finding.ts';
import { folderSchema } from '../folder.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { kvmNetworkSchema } from './vmwareSettings.ts';

const bytes = z.number().int().nonnegative();

/** A VM of VMware in files of a host, and what it is to become there. */
export const vmImportSchema = z.object({
  /** A `.vmx`, `.ovf` or `.ova`, or a folder with one of them. */
  path: folderSchema,
  /** For its disks. */
  folder: folderSchema,
  /** Default: its name in VMware. */
  name: z
    .string()
    .trim()
    .regex(/^[^/\0\n]{1,80}$/, 'Enter a name without slashes, of at most 80 characters.')
    .optional(),
  /** By port group. They take precedence over those of the cluster. */
  networks: z.record(z.string().max(1000), kvmNetworkSchema).optional(),
  /** Port groups whose cards stay unconnected, even if the cluster has a network for them. */
  unconnected: z.array(z.string().max(1000)).max(100).optional(),
  /** Default: what its files name, or else what its disk needs. */
  firmware: z.enum(['bios', 'efi']).optional(),
  /** It gets a new UUID and new MAC addresses, so that it can run beside the original. */
  asCopy: z.boolean().optional(),
});
export type VmImport = z.infer<typeof vmImportSchema>;

const driveSchema = z.object({
  slot: z.string(),
  target: z.string(),
  path: z.string(),
  size: bytes,
  snapshots: bytes,
  files: z.array(z.string()).optional(),
});

/** What an import makes. */
export const importedVmSchema = z.object({
  /** As libvirt knows it. If the files have no UUID, or for a copy, it is a new one each time. */
  vm: z.object({ uuid: vmUuidSchema, name: z.string() }),
  /** Bytes. */
  memory: bytes,
  /** Virtual processors. */
  vcpus: z.number().int(),
  /** What it boots with. */
  firmware: z.enum(['bios', 'efi']),
  /** `size`: bytes, as the guest sees it. `snapshots`: how many are merged into it. `files`: what it is read from. */
  disks: z.array(driveSchema),
  /** The images in its CD drives, if there are any. */
  media: z.array(driveSchema).optional(),
  /** `network`: its port group. `to`: absent if it is not connected. */
  cards: z.array(
    z.object({ network: z.string(), mac: z.string().optional(), to: kvmNetworkSchema.optional() }),
  ),
  /** What does not come along, or differs on this host. */
  findings: z.array(findingSchema),
  /** Why it cannot start. Not known in a preview. */
  obstacles: z.array(z.string()).optional(),
});
export type ImportedVm = z.infer<typeof importedVmSchema>;
