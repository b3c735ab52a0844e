/* This file has the pure rules by which a sync chooses the definitions to write and to remove. */

/** If most VMs disappear from the hypervisor at once, their saved definitions are kept for this long. */
export const massRemovalAfterMs = 10 * 60_000;

/** All that `decideSync` knows: what the hypervisor has, and what the quorum disk has. */
export interface SyncView {
  /**
   * VMs that the hypervisor has. A VM that is not `persistent` has no definition to save. `hash` is
   * undefined if the VM's definition cannot be read.
   */
  present: readonly { uuid: string; hash: string | undefined; persistent: boolean }[];
  /** The definitions on the quorum disk. A definition has a `hash` if it is `good`. */
  stored: readonly { uuid: string; state: 'good' | 'tampered' | 'unreadable'; hash?: string }[];
  /**
   * VMs that the hypervisor does not list although their definitions are on this host: its list is
   * incomplete.
   */
  hidden: ReadonlySet<string>;
  /** VMs that another host runs. */
  elsewhere: ReadonlySet<string>;
  /** When each VM was first found missing, in Unix milliseconds by UUID. The last sync has recorded this. */
  missingSince: Readonly<Record<string, number>>;
  now: number;
}

/** What to do with each definition on the quorum disk. The arrays hold UUIDs. */
export interface SyncDecision {
  write: string[];
  unchanged: string[];
  remove: string[];
  /** These definitions are kept because their VMs are `hidden`: the hypervisor only fails to list them. */
  keepHidden: string[];
  /** These definitions are kept for `massRemovalAfterMs`, because most VMs have disappeared at once. */
  keepMany: string[];
  /** When each VM in `keepMany` was first found missing. The next sync gets this in its view. */
  missingSince: Record<string, number>;
}

/**
 * Decides which definitions a sync writes to the quorum disk, and which it removes.
 *
 * | definition on the disk | the hypervisor | decision |
 * |---|---|---|
 * | the same | has the VM | nothing |
 * | different, not valid or missing | has the VM | write |
 * | any | has the VM, but cannot read it | leave: an old definition is better than none |
 * | valid | lacks the VM, but its definition is on this host | keep: the list is incomplete |
 * | valid | lacks this VM and most others, for less than 10 minutes, and no other host runs it | keep: probably a fault, not an admin |
 * | valid | lacks the VM | remove |
 * | not valid | lacks the VM | leave for the admin to see |
 *
 * A sync calls this only if the hypervisor has answered. Without an answer, nothing is ever removed.
 */
export function decideSync(view: SyncView): SyncDecision {
  const persistent = view.present.filter((vm) => vm.persistent);
  const stored = new Map(view.stored.map((each) => [each.uuid, each]));
  const isUpToDate = ({ uuid, hash }: { uuid: string; hash: string | undefined }): boolean => {
    const saved = stored.get(uuid);
    return saved?.state === 'good' && saved.hash === hash;
  };

  // A VM is `missing` if it has a valid definition on the disk, and the hypervisor has no persistent one. It
  // is `gone` if this host has no hidden definition of it either.
  const defined = new Set(persistent.map(({ uuid }) => uuid));
  const missing = view.stored
    .filter(({ uuid, state }) => state === 'good' && !defined.has(uuid))
    .map(({ uuid }) => uuid);
  const keepHidden = missing.filter((uuid) => view.hidden.has(uuid));
  const gone = missing.filter((uuid) => !view.hidden.has(uuid));

  const firstMissedAt = (uuid: string): number => view.missingSince[uuid] ?? view.now;
  const mayBeFault = (uuid: string): boolean =>
    !view.elsewhere.has(uuid) && view.now - firstMissedAt(uuid) < massRemovalAfterMs;
  const haveMostGone = gone.length > 1 && gone.length * 2 > view.stored.length;
  const keepMany = haveMostGone ? gone.filter(mayBeFault) : [];

  return {
    write: persistent.filter((vm) => vm.hash !== undefined && !isUpToDate(vm)).map(({ uuid }) => uuid),
    unchanged: persistent.filter(isUpToDate).map(({ uuid }) => uuid),
    remove: gone.filter((uuid) => !keepMany.includes(uuid)),
    keepHidden,
    keepMany,
    missingSince: Object.fromEntries(keepMany.map((uuid) => [uuid, firstMissedAt(uuid)])),
  };
}
