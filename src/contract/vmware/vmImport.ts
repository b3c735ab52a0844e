import { z } from 'zod';
import { findingSchema } from '../finding.ts';
import { folderSchema } from '../folder.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { kvmNetworkSchema } from './vmwareSettings.ts';

const bytes = z.number().int().nonnegative();
const memoryRule = 'Enter a size from 16 MiB to 32 TiB with its unit, e.g. 8 GiB.';
const vcpusRule = 'Enter a whole number from 1 to 1024.';

/** The bytes in a typed size such as `8G` or `512 MiB`. NaN without a unit, since programs differ in theirs. */
export function memoryIn(text: string): number {
  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?) *([MGT])(?:i?B)?$/i.exec(text.trim()) ?? [];
  return Math.ceil(Number(amount) * 1024 ** 'MGT'.indexOf(unit.toUpperCase())) * 2 ** 20;
}

/** A VM of another hypervisor in files of a host, and what it is to become there. */
export const vmImportSchema = z.object({
  /** A `.vmx`, `.ovf`, `.ova` or disk image, or a folder with one of them. */
  path: folderSchema,
  /** For its disks. */
  folder: folderSchema,
  /** Default: the name in its files, or that of its disk image. */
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
  /** Bytes, in whole MiB. Default: what its files say, or 4 GiB for a disk image. */
  memory: z
    .number(memoryRule)
    .min(16 * 2 ** 20, memoryRule)
    .max(2 ** 45, memoryRule)
    .multipleOf(2 ** 20, memoryRule)
    .optional(),
  /** Default: what its files say, or 2 for a disk image. */
  vcpus: z.number(vcpusRule).int(vcpusRule).min(1, vcpusRule).max(1024, vcpusRule).optional(),
  /** Only for a disk image: how it is attached. Default: SATA. */
  bus: z.enum(['sata', 'virtio', 'ide'], 'Choose sata, virtio or ide.').optional(),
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
  /** True if it is made from a disk image alone, so that its hardware is chosen or assumed. */
  isBareDisk: z.boolean().optional(),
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
