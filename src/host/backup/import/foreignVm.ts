import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { Machine } from '../../../vmware/machine.ts';
import type { OpenNamed, SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';
import { nameFor, type SourceFiles } from '../../adapters/vmware/vmdk/sourceFile.ts';

export interface Reading {
  signal: AbortSignal;
  /** Where a compressed disk is unpacked. */
  scratchFolder: string;
  /** Gets the number of bytes that were just read. */
  onRead: (bytes: number) => void;
}

export interface ForeignDisk {
  slot: string;
  /** Bytes. */
  size: number;
  snapshots: number;
  /** Undefined if it has to be unpacked first. */
  content: SourceDisk | undefined;
  /** Bytes that `use` reads before its work. */
  checkedBytes: number;
  /** Checks and unpacks it, as far as that is needed. */
  use<T>(reading: Reading, work: (content: SourceDisk) => Promise<T>): Promise<T>;
}

/** A VM in files of VMware. */
export interface ForeignVm {
  machine: Machine;
  disks: ForeignDisk[];
  findings: Finding[];
}

/** Refuses a file that is named twice: on two datastores, the disks of one VM often have the same name. */
export function eachOnce(files: SourceFiles): OpenNamed {
  const taken = new Set<string>();
  return async (written) => {
    const name = nameFor(files, written);
    if (taken.size < taken.add(name).size) return await files.open(name);
    throw new MinimeError({
      kind: 'conflict',
      message: `The disks of the VM use two files that are called ${name}, or one file twice.`,
      remedy: `Give each its own name in ${files.place}, and in the .vmx or .vmdk that refers to it.`,
    });
  };
}
