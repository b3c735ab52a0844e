import type { TrackingPlace } from '../../contract/vm/vmSnapshot.ts';
import type { Watch } from './watch.ts';

/** What decides whether a bitmap in a VM's images is in the way of other tools. */
export interface BitmapSigns {
  /** Changes with each start. Undefined while the VM is off. */
  run: string | undefined;
  /** Changes with its snapshots. Undefined if it has none. */
  snapshots: string | undefined;
}

/** `later`: the VM is busy. `stuck`: a bitmap stays that keeps the VM from being reverted. */
export type Tidied = 'done' | 'later' | 'stuck';

/** The bitmaps with which backups and replicas track the changes of VMs. */
export interface VmBitmaps {
  /** By the name of the VM. One that is off and has no snapshots is absent. It starts no tool. */
  signs(): Promise<Map<string, BitmapSigns>>;
  /** Reports at once when signs may have changed. */
  watch(onChange: () => void): Watch;
  /** Removes Minime's bitmaps from the images if the VM has internal snapshots, and those that a crash has broken. */
  tidy(vm: { uuid: string; name: string }): Promise<Tidied>;
  /** Where the changes of a running VM are tracked, as far as this host has seen since it booted. */
  placesOf(uuid: string): Promise<TrackingPlace[]>;
}
