import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { at } from '../host.ts';
import { type Descriptor, readChain } from '../storage/descriptor.ts';
import { Tracking } from '../storage/tracking.ts';
import { Fault } from '../values.ts';
import { type DiskSlot, Vmx } from './vmx.ts';

export interface ConfiguredDisk extends DiskSlot {
  /** The base last. Empty if it cannot be read. */
  chain: (Descriptor & { changeId: string | undefined })[];
}

/** What the host has read of a VM or a snapshot. It does not notice later edits of the files. */
export interface Config {
  vmx: Vmx;
  disks: ConfiguredDisk[];
  readAt: Date;
}

export interface Snapshot {
  uid: number;
  name: string;
  description: string;
  createdAt: number;
  quiesced: boolean;
  config: Config;
}

let lastRead = 0;

export function configOf(path: string, vmx: Vmx): Config {
  const disks = vmx.disks(path).map((slot) => {
    try {
      const chain = readChain(slot.file).map((link) => {
        const tracking = Tracking.load(link.tracking);
        return { ...link, changeId: tracking?.head.open === false ? tracking.changeId : undefined };
      });
      return { ...slot, chain };
    } catch (error) {
      if (error instanceof Fault) return { ...slot, chain: [] };
      throw error;
    }
  });
  lastRead = Math.max(lastRead + 1, Date.now());
  return { vmx, disks, readAt: new Date(lastRead) };
}

export const readVmx = (path: string): Vmx => new Vmx(readFileSync(at(path), 'utf8'));

const listFile = (path: string): string => path.replace(/\.vmx$/, '.vmsd');
/** Holds the `.vmx` as it was. */
export const stateFile = (path: string, uid: number): string =>
  path.replace(/\.vmx$/, `-Snapshot${uid}.vmsn`);

/** Oldest first. They form a line, since nothing here reverts to one. */
export function readSnapshots(path: string): { snapshots: Snapshot[]; lastUid: number } {
  const list = existsSync(at(listFile(path))) ? readVmx(listFile(path)) : new Vmx();
  const snapshots = Array.from({ length: list.number('snapshot.numSnapshots', 0) }, (_, index) => {
    const number = (key: string): number => list.number(`snapshot${index}.${key}`, 0);
    return {
      uid: number('uid'),
      name: list.get(`snapshot${index}.displayName`) ?? '',
      description: list.get(`snapshot${index}.description`) ?? '',
      createdAt: number('createTime'),
      quiesced: number('quiesced') === 1,
      config: configOf(path, readVmx(`${dirname(path)}/${list.get(`snapshot${index}.filename`)}`)),
    };
  });
  return { snapshots, lastUid: list.number('snapshot.lastUID', 0) };
}

export function writeSnapshots(path: string, snapshots: readonly Snapshot[], lastUid: number): void {
  const list = new Vmx('.encoding = "UTF-8"');
  list.set('snapshot.lastUID', String(lastUid));
  list.set('snapshot.numSnapshots', String(snapshots.length));
  for (const [index, { uid, name, description, createdAt, quiesced, config }] of snapshots.entries()) {
    const marks = { createTime: createdAt, quiesced: Number(quiesced) };
    const entries = {
      uid,
      filename: basename(stateFile(path, uid)),
      displayName: name,
      description,
      ...marks,
    };
    for (const [key, value] of Object.entries(entries)) list.set(`snapshot${index}.${key}`, String(value));
    writeFileSync(at(stateFile(path, uid)), config.vmx.toString());
  }
  writeFileSync(at(listFile(path)), list.toString());
}
