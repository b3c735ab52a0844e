/** What the judge lets pass, and the share of disasters that need it. Lower a share when it falls; never raise one. */
const shares = {
  'a shutdown that no keeper could see is undone': 0.04,
  'a shutdown during the try of its lock is undone': 0.001,
  'a crash just before the admin stops all VMs is not reported': 0.001,
  'only the mail from before its last run names a VM': 0.003,
  'a tier is asked for early under slow NFS': 0.001,
  'autostart is not checked, since the boot was disturbed': 0.008,
};
export type Excuse = keyof typeof shares;

/** The excuses that were needed more often in so many disasters than chance explains. */
export function overused(used: readonly Excuse[], disasters: number): string[] {
  return Object.entries(shares).flatMap(([excuse, share]) => {
    const count = used.filter((each) => each === excuse).length;
    const expected = share * disasters;
    return count > expected + 4 * Math.sqrt(expected) + 2 ? `${excuse}: ${count} of ${disasters}` : [];
  });
}
