/** If most definitions disappear at once, we accept the loss only after this time. */
export const massRemovalAfterMs = 10 * 60_000;

/** All that `decideSync` knows: what the hypervisor has, and what the quorum disk has. */
export interface SyncView {
  /**
   * VMs that the hypervisor has. A transient VM has no definition to keep. A VM without a hash cannot be
   * read.
   */
  present: readonly { uuid: string; hash: string | undefined; persistent: boolean }[];
  /** The definitions on the quorum disk. */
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
  const isStored = ({ uuid, hash }: { uuid: string; hash: string | undefined }): boolean => {
    const found = stored.get(uuid);
    return found?.state === 'good' && found.hash === hash;
  };
  const defined = new Set(persistent.map(({ uuid }) => uuid));
  const missing = view.stored.filter(({ uuid, state }) => state === 'good' && !defined.has(uuid));
  const keepHidden = missing.filter(({ uuid }) => view.hidden.has(uuid)).map(({ uuid }) => uuid);
  const gone = missing.map(({ uuid }) => uuid).filter((uuid) => !view.hidden.has(uuid));
  const missingSince = Object.fromEntries(gone.map((uuid) => [uuid, view.missingSince[uuid] ?? view.now]));
  const haveMostGone = gone.length > 1 && gone.length * 2 > view.stored.length;
  const keepMany = haveMostGone
    ? gone.filter(
        (uuid) =>
          !view.elsewhere.has(uuid) && view.now - (missingSince[uuid] ?? view.now) < massRemovalAfterMs,
      )
    : [];
  return {
    write: persistent.filter((vm) => vm.hash !== undefined && !isStored(vm)).map(({ uuid }) => uuid),
    unchanged: persistent.filter(isStored).map(({ uuid }) => uuid),
    remove: gone.filter((uuid) => !keepMany.includes(uuid)),
    keepHidden,
    keepMany,
    missingSince: Object.fromEntries(keepMany.map((uuid) => [uuid, missingSince[uuid] ?? view.now])),
  };
}
