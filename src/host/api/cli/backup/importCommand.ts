import { resolve } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { MinimeError } from '../../../../contract/errors.ts';
import { inSentences } from '../../../../contract/finding.ts';
import { printable, printableLine } from '../../../../contract/printable.ts';
import { type ImportedVm, memoryIn, vmImportSchema } from '../../../../contract/vmware/vmImport.ts';
import { count, formatBytes } from '../../../../util/words.ts';
import type { Networks } from '../../../../vmware/cards.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { importVm } from '../../../backup/import/importVm.ts';
import { exitCodes } from '../exitCodes.ts';
import { importCommand } from '../runProgram.ts';
import { untilStopped } from '../untilStopped.ts';
import { answer, type BackupContext, type JsonFlag, jsonOption, progressLines } from './context.ts';

interface ImportFlags extends JsonFlag {
  to: string;
  name?: string;
  network?: Networks;
  unconnected?: string[];
  firmware?: string;
  memory?: number;
  vcpus?: number;
  bus?: string;
  asCopy?: boolean;
  preview?: boolean;
}

/** The name of a port group may itself have a `=`. */
function addNetwork(text: string, before: Networks = {}): Networks {
  const [, portGroup, network, name] = /^(.+)=(network:)?([\w.:-]{1,64})$/s.exec(text) ?? [];
  if (portGroup === undefined || name === undefined)
    throw new InvalidArgumentError('PORTGROUP=BRIDGE is expected, such as "VM Network=br0".');
  return { ...before, [portGroup]: { kind: network === undefined ? 'bridge' : 'network', name } };
}

function firmwareIn(text: string): string {
  if (!/^(?:bios|u?efi)$/i.test(text)) throw new InvalidArgumentError('bios or efi is expected.');
  return /bios/i.test(text) ? 'bios' : 'efi';
}

/** `vmcl import` */
export function addImportCommand(program: Command, context: BackupContext): void {
  importCommand(program)
    .option('--to <folder>', 'where its disks go', libvirtPaths.images)
    .option('--name <name>', 'what it is called here; default: as in its files')
    .option(
      '--network <portgroup=bridge>',
      'connect the cards of a port group to a bridge, or with =network:NAME to a network of libvirt; can be repeated',
      addNetwork,
    )
    .option(
      '--unconnected <portgroup>',
      'leave the cards of a port group unconnected, even if a network is saved for it; can be repeated',
      (group: string, before: string[] | undefined) => [...(before ?? []), group],
    )
    .option(
      '--firmware <kind>',
      'either bios or efi; default: what its files name, or else what its disk needs',
      firmwareIn,
    )
    .option('--memory <size>', 'such as 8G; default: what its files say, or 4G for a disk image', memoryIn)
    .option('--vcpus <number>', 'its processors; default: what its files say, or 2 for a disk image', Number)
    .option('--bus <kind>', 'how a disk image is attached: sata, virtio or ide; default: sata')
    .option('--as-copy', 'give it a new UUID and new MAC addresses')
    .option('--preview', 'only show what it would become')
    .option(...jsonOption)
    .action(async (path: string, flags: ImportFlags) => {
      const { to, name, network: networks, unconnected, firmware, asCopy, preview = false } = flags;
      const wanted = vmImportSchema.safeParse({
        path: resolve(path),
        folder: resolve(to),
        name,
        networks,
        unconnected,
        firmware,
        memory: flags.memory,
        vcpus: flags.vcpus,
        bus: flags.bus,
        asCopy,
      });
      if (!wanted.success) {
        const [issue] = wanted.error.issues;
        const message = `The ${String(issue?.path[0]).replace('vcpus', 'number of processors')} cannot be used.`;
        throw new MinimeError({ kind: 'invalid-input', message, remedy: issue?.message });
      }
      const onProgress = progressLines(context, flags);
      const vm = await untilStopped((signal) =>
        importVm(context.platform, wanted.data, { signal, onProgress, preview }),
      );
      const exitCode = (vm.obstacles ?? []).length === 0 ? exitCodes.done : exitCodes.partly;
      answer(context, flags, { done: !preview, ...vm }, describe(vm, preview), exitCode);
    });
}

function describe(imported: ImportedVm, isPreview: boolean): string[] {
  const { vm, memory, vcpus, firmware, disks, media = [], cards, findings, obstacles = [] } = imported;
  const hardware = `${count(vcpus, 'processor')}, ${formatBytes(memory)}, ${firmware === 'efi' ? 'UEFI' : 'BIOS'}`;
  const lines = [
    `${isPreview ? 'Would import' : 'Imported'} ${vm.name}: ${hardware}`,
    ...[...disks, ...media].flatMap(({ slot, path, size, files = [] }) => [
      `${slot}: ${path} (${formatBytes(size)})`,
      ...(files.length === 0 ? [] : [`  from ${files.join(', ')}`]),
    ]),
    ...cards.map(
      ({ network, mac, to }) => `${mac ?? 'new MAC address'} on ${network}: ${to?.name ?? 'not connected'}`,
    ),
    ...findings.map(inSentences),
  ].map(printableLine);
  if (obstacles.length > 0) return [...lines, 'The VM cannot start:', ...obstacles.map(printable)];
  return isPreview ? lines : [...lines, `Start the VM: virsh start ${vm.uuid}`];
}
