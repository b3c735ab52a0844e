/**
 * Cluster properties that Pacemaker 3.0.2 has renamed, by their old names. It reads the old name only if the new one is
 * not set; earlier versions ignore the new one. Source: cluster_option_value in its lib/common/options.c.
 */
export const newFencingNames: ReadonlyMap<string, string> = new Map([
  ['stonith-enabled', 'fencing-enabled'],
  ['stonith-action', 'fencing-action'],
  ['stonith-timeout', 'fencing-timeout'],
  ['stonith-watchdog-timeout', 'fencing-watchdog-timeout'],
  ['stonith-max-attempts', 'fencing-max-attempts'],
  ['fence-reaction', 'fencing-reaction'],
]);

/** For messages: an admin who changes only the old name may change nothing. */
export const eitherName = (old: string): string => `${old} (or ${newFencingNames.get(old)}, if that is set)`;
