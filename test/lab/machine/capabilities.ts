/**
 * Goes before each command that starts or enters a host. Hosts share this machine's clock, so none of their processes may
 * set it, and `nsenter` would bring all capabilities along.
 */
export const withoutSysTime = ['setpriv', '--bounding-set=-sys_time', '--inh-caps=-sys_time'] as const;

const sysTimeBit = 1n << 25n;

/** The capability sets that hold CAP_SYS_TIME, in the text of one or more `/proc/PID/status`. */
export function setsWithSysTime(status: string): string[] {
  const sets = [...status.matchAll(/^(Cap\w+):\s+([\da-f]+)$/gm)];
  if (sets.length === 0) throw new Error(`This names no capabilities: ${status}`);
  return sets.flatMap(([, name = '', mask]) => ((BigInt(`0x${mask}`) & sysTimeBit) === 0n ? [] : name));
}
