import { MinimeError } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import { mediumLeftOut } from '../../../vmware/imported.ts';
import type { Machine, MachineDisk } from '../../../vmware/machine.ts';
import type { SourceDisk } from '../../adapters/vmware/vmdk/openVmdk.ts';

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
  /** The names of the files that it is read from. */
  files: string[];
  /** Undefined if it has to be unpacked first. */
  content: SourceDisk | undefined;
  /** Bytes that `use` reads before its work. */
  checkedBytes: number;
  /** Checks and unpacks it, as far as that is needed. */
  use: <T>(reading: Reading, work: (content: SourceDisk) => Promise<T>) => Promise<T>;
}

/** A VM in files of another hypervisor. */
export interface ForeignVm {
  machine: Machine;
  disks: ForeignDisk[];
  /** The images in its CD drives. */
  media: ForeignDisk[];
  findings: Finding[];
  /** No file describes its hardware. */
  isBareDisk?: boolean;
}

/** Opens what is in the drives. A VM can do without a CD that cannot be opened, so that is only a finding. */
export async function withDrives(
  machine: Machine,
  open: (drive: MachineDisk, isMedium: boolean) => Promise<ForeignDisk>,
): Promise<ForeignVm> {
  const { name } = machine;
  const disks: ForeignDisk[] = [];
  const media: ForeignDisk[] = [];
  const inserted: MachineDisk[] = [];
  const findings: Finding[] = [];
  for (const drive of machine.disks) disks.push(await open(drive, false));
  for (const drive of machine.media ?? []) {
    try {
      media.push(await open(drive, true));
      inserted.push(drive);
    } catch (error) {
      if (!(error instanceof MinimeError)) throw error;
      const { message, cause = '' } = error.info;
      const why = error.kind === 'not-found' ? 'It is not among the files of the VM.' : `${message} ${cause}`;
      findings.push(mediumLeftOut(name, drive.file, why.trim()));
    }
  }
  if (disks.some(({ snapshots }) => snapshots > 0)) {
    const title = `${name} comes along as it is now, without its snapshots.`;
    findings.push({ id: 'vmware-snapshots-merged', severity: 'info', subject: name, title });
  }
  return { machine: { ...machine, media: inserted }, disks, media, findings };
}
