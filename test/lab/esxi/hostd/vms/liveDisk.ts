import { rmSync } from 'node:fs';
import { at } from '../host.ts';
import { beside, fileFault, newCid, writeDescriptor } from '../storage/descriptor.ts';
import { Disk } from '../storage/disk.ts';
import { Tracking } from '../storage/tracking.ts';
import type { DiskSlot, Vmx } from './vmx.ts';

/** A disk that a running VM has open. Opening it is when tracking begins, ends or is found broken. */
export class LiveDisk {
  readonly slot: DiskSlot;
  readonly disk: Disk;
  readonly tracking: Tracking | undefined;

  constructor(vmx: Vmx, slot: DiskSlot) {
    this.slot = slot;
    this.disk = new Disk(slot.file);
    const [link] = this.disk.chain;
    const found = Tracking.load(link.tracking);
    if (link.tracking !== undefined && found === undefined) {
      this.disk.close();
      throw fileFault(link.path, 'Could not open or create change tracking file');
    }
    const canTrack = slot.mode === 'persistent' && !slot.shared && !link.createType.includes('Passthrough');
    if (canTrack && vmx.is('ctkEnabled') && vmx.is(`${slot.slot}.ctkEnabled`) && !vmx.is('ctkDisallowed')) {
      // It cannot begin while there are snapshots.
      this.tracking = found ?? (link.parent === undefined ? Tracking.fresh(link.size) : undefined);
    }
    if (this.tracking === undefined) {
      if (link.tracking !== undefined) rmSync(at(link.tracking));
      link.tracking = undefined;
    } else {
      if (this.tracking.head.open) this.tracking.reset();
      this.tracking.head.epoch++;
      link.tracking = beside(link.path, 'ctk');
      this.tracking.save(link.tracking, true);
    }
    link.cid = newCid();
    writeDescriptor(link);
  }

  write(offset: number, bytes: Buffer): void {
    this.disk.write(offset, bytes);
    this.tracking?.mark(offset, bytes.length);
  }

  /** Unless it is `clean`, tracking is reset when the disk is next opened. */
  close(clean: boolean): void {
    const { tracking } = this.disk.chain[0];
    if (clean && tracking !== undefined) this.tracking?.save(tracking, false);
    this.disk.close();
  }
}
