/** Output of `virsh domjobinfo --rawstats`. Sizes in bytes, absent until data was sent. */
export interface JobInfo {
  /** `migration-out`: this host sends the VM. `migration-in`: this host receives it. */
  job: 'none' | 'migration-out' | 'migration-in' | 'backup' | 'other';
  total?: number;
  processed?: number;
  remaining?: number;
  /** Absent while libvirt still copies disks. */
  memory?: MemorySent;
}

export interface MemorySent {
  /** A page of zeros counts whole, as in `remaining`, although it takes only a few bytes on the way. */
  sent: number;
  remaining: number;
  /** The percentage of its processor time that QEMU takes from the guest. */
  throttle: number;
}

/** Values of `operation` (virDomainJobOperation). `Job type` 0 means that there is no job. */
const operations: Record<number, JobInfo['job']> = { 4: 'migration-in', 5: 'migration-out', 9: 'backup' };

export function parseJobInfo(output: string): JobInfo {
  const values = new Map<string, number>();
  for (const line of output.split('\n')) {
    const [, key, value] = /^([\w ]+): +(\d+)$/.exec(line.trimEnd()) ?? [];
    if (key !== undefined) values.set(key, Number(value));
  }
  if ((values.get('Job type') ?? 0) === 0) return { job: 'none' };
  const figures = { total: 'data_total', processed: 'data_processed', remaining: 'data_remaining' } as const;
  const job: JobInfo = { job: operations[values.get('operation') ?? 0] ?? 'other' };
  for (const [name, key] of Object.entries(figures) as [keyof typeof figures, string][]) {
    const value = values.get(key);
    if (value !== undefined) job[name] = value;
  }
  const of = (key: string): number => values.get(key) ?? 0;
  const sent = (of('memory_normal') + of('memory_constant')) * of('memory_page_size');
  if (sent > 0)
    job.memory = { sent, remaining: of('memory_remaining'), throttle: of('auto_converge_throttle') };
  return job;
}

/** 0 to 99: only the end of the migration means 100. Undefined until data was sent. */
export function percentOf({ total, remaining }: JobInfo): number | undefined {
  if (total === undefined || remaining === undefined || total === 0) return undefined;
  return Math.max(0, Math.min(99, Math.floor((100 * (total - remaining)) / total)));
}
