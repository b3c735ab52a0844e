import type { ErrorInfo } from '../contract/errors.ts';
import { printableLine } from '../contract/printable.ts';

/** An access that a security module has refused. */
export interface Denial {
  by: 'SELinux' | 'AppArmor';
  /** From the audit log. It may contain paths, and so the names of VMs. */
  line: string;
}

/** Runs a tool as root. */
type Exec = (...argv: readonly string[]) => Promise<{ stdout: string }>;

const most = { denials: 3, lineLength: 800, logBytes: 512 * 1024, journalLines: 500 };
/** Minime, and the confined programs that work for it. */
const ours = /minime|vmcl|virt|qemu|swtpm|sbd|cluster_t|corosync|pacemaker|comm="heartbeat"|\bsrc=7790\b/;

/**
 * What SELinux or AppArmor has denied on a host in the last milliseconds, newest first. It only explains a failure, so it
 * never rejects. An empty list proves nothing: a log may be unreadable, and policies keep some denials out of it.
 */
export async function recentDenials(exec: Exec, withinMs: number): Promise<Denial[]> {
  const read = (...argv: readonly string[]): Promise<string> =>
    exec(...argv).then(
      ({ stdout }) => stdout,
      () => '',
    );
  // The clock of the host, which the console's may differ from.
  const since = Math.floor(Number.parseFloat(await read('date', '+%s')) - withinMs / 1000) - 1;
  if (Number.isNaN(since)) return [];
  const logs = await Promise.all([
    read('tail', '-c', String(most.logBytes), '/var/log/audit/audit.log'),
    // Without auditd, as on Ubuntu, only the journal has them.
    read(
      ...['journalctl', '--quiet', '--output=short-unix', '--no-hostname', `--since=@${since}`],
      ...[`--lines=${most.journalLines}`, '_TRANSPORT=audit', '_TRANSPORT=kernel'],
    ),
  ]);
  return denialsIn(logs.join('\n'), since);
}

/** `since`: Unix seconds. An access that was denied again and again, or is in both logs, counts once. Pure. */
export function denialsIn(log: string, since: number): Denial[] {
  const found = log.split('\n').flatMap((whole) => {
    // After this separator, auditd adds the names of users.
    const [line = ''] = whole.split('\u001d');
    const begin = line.search(/avc: +denied|apparmor="DENIED"/);
    const at = Number(/(?:^|audit\()(\d+\.\d+)/.exec(line)?.[1] ?? 0);
    const what = line.slice(begin);
    if (begin < 0 || at < since || !ours.test(what) || /\bpermissive=1\b/.test(what)) return [];
    return { at, line, key: what.replace(/\b(pid|ino)=\d+|\s/g, '') };
  });
  const newest = new Map<string, Denial>();
  for (const { key, line } of found.sort((a, b) => b.at - a.at)) {
    const by = key.startsWith('avc') ? 'SELinux' : 'AppArmor';
    if (!newest.has(key)) newest.set(key, { by, line: printableLine(line.slice(0, most.lineLength)) });
  }
  return [...newest.values()].slice(0, most.denials);
}

export const denialRemedy = ({ by }: Denial): string =>
  `Leave ${by} on. If Minime's own rules are missing, the Overview offers "Update host program". ${
    by === 'SELinux'
      ? 'For your own storage, audit2why names the label or boolean that is missing.'
      : 'For your own files, add a line to the profile that the denial names.'
  }`;

/** Failures that a denial can look like. */
const suspects: readonly ErrorInfo['kind'][] = [
  'tool-failed',
  'not-permitted',
  'storage',
  'unsupported',
  'internal',
];

/** Adds what was denied while the work ran. The error keeps its own words, since the two may only coincide. */
export async function withDenials(error: ErrorInfo, look: () => Promise<Denial[]>): Promise<ErrorInfo> {
  const denials = suspects.includes(error.kind) ? await look() : [];
  const [last] = denials;
  if (last === undefined) return error;
  return {
    ...error,
    cause: `${error.cause ?? ''} ${last.by} denied an access at that time: ${last.line}`.trim(),
    remedy: `${error.remedy ?? ''} ${denialRemedy(last)}`.trim(),
    details: [error.details ?? [], ...denials.map(({ line }) => line)].flat().join('\n'),
  };
}
