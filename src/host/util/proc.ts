import { isIP } from 'node:net';
import type { CpuTicks, Mount } from '../ports/machine.ts';

/**
 * Parses /proc/stat. User time already includes guest time. Steal time is time that this machine did not get.
 */
export function parseStat(text: string): CpuTicks & { cores: number } {
  const line = /^cpu {2}(.*)$/m.exec(text)?.[1] ?? '';
  const [user = 0, nice = 0, system = 0, idle = 0, iowait = 0, irq = 0, softirq = 0, steal = 0] = line
    .split(' ')
    .map(Number);
  const busy = user + nice + system + irq + softirq + steal;
  const cores = text.match(/^cpu\d+ /gm)?.length ?? 1;
  return { busy, total: busy + idle + iowait, cores };
}

/** CPU usage between two readings, in percent of all cores. */
export function cpuPercent(before: CpuTicks, now: CpuTicks): number {
  const total = now.total - before.total;
  return total <= 0 ? 0 : round(Math.min(100, Math.max(0, ((now.busy - before.busy) / total) * 100)));
}

/** One decimal place: smaller differences are noise, and would send an update for nothing. */
export const round = (value: number): number => Math.round(value * 10) / 10;

/** Parses /proc/meminfo, and the statistics of ZFS, whose cache the kernel does not count as available. Bytes. */
export function parseMeminfo(text: string, arcstats = ''): { total: number; free: number } {
  const of = (key: string): number =>
    Number(new RegExp(`^${key}:\\s+(\\d+) kB`, 'm').exec(text)?.[1] ?? 0) * 1024;
  const total = of('MemTotal');
  return { total, free: Math.min(total, of('MemAvailable') + freeableArc(arcstats)) };
}

/** ZFS gives up only clean data, and never goes below its minimum. Source: arc_evictable_memory in OpenZFS. */
function freeableArc(arcstats: string): number {
  const of = (key: string): number =>
    Number(new RegExp(`^${key} +\\d +(\\d+)$`, 'm').exec(arcstats)?.[1] ?? 0);
  const clean = ['mru', 'mfu'].reduce(
    (sum, list) => sum + of(`${list}_evictable_data`) + of(`${list}_evictable_metadata`),
    0,
  );
  return Math.max(0, Math.min(clean, of('size') - of('c_min')));
}

/**
 * Field 22 of /proc/1/stat: start time in ticks (1/100 s) since the kernel booted. The process name before it
 * may contain spaces.
 */
export function startTicks(stat: string): number {
  const afterName = stat.slice(stat.lastIndexOf(')') + 2);
  return Number(afterName.split(' ')[19] ?? 0);
}

/**
 * Options of a file system that accepts no writes. Since Linux 6.15 ext4 no longer shows `ro` after an error.
 * Source: ext4_show_options in fs/ext4/super.c.
 */
const outOfUse = ['ro', 'emergency_ro', 'shutdown'];

/** Parses /proc/self/mountinfo. If two mounts have the same folder, the later one hides the earlier one. */
export function parseMountinfo(text: string): Mount[] {
  const mounts: Mount[] = [];
  for (const line of text.split('\n')) {
    const [before = '', after] = line.split(' - ');
    if (after === undefined) continue;
    const [, , , , folder = '', options = ''] = before.split(' ');
    const [fsType = '', source = '', superOptions = ''] = after.split(' ');
    const server = /(?:^|,)addr=([^,]+)/.exec(superOptions)?.[1];
    mounts.push({
      folder: unescapeOctal(folder),
      fsType,
      source: unescapeOctal(source),
      readOnly: has(options, 'ro') || outOfUse.some((option) => has(superOptions, option)),
      ...(server === undefined || isIP(server) === 0 ? {} : { server }),
      ...(has(options, 'nosymfollow') ? { refusesLinks: true as const } : {}),
    });
  }
  return mounts;
}

/** Returns the mount points of an fstab(5), without swap, and without a slash at their end. */
export const parseFstab = (text: string): string[] =>
  [...text.matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\/\S*)/gm)].map(([, folder = '']) =>
    unescapeOctal(folder).replace(/(.)\/+$/, '$1'),
  );

/** The mount that contains a path. */
export function mountOf(path: string, mounts: readonly Mount[]): Mount | undefined {
  let best: Mount | undefined;
  for (const mount of mounts) {
    const prefix = mount.folder.endsWith('/') ? mount.folder : `${mount.folder}/`;
    const below = path === mount.folder || path.startsWith(prefix);
    if (below && (best === undefined || mount.folder.length >= best.folder.length)) best = mount;
  }
  return best;
}

/** Identifies what is mounted at a place. The same after a reboot. */
export const mountedAs = ({ source, folder }: Mount): string => `${source} at ${folder}`;

const has = (options: string, option: string): boolean => options.split(',').includes(option);

const unescapeOctal = (text: string): string =>
  text.replace(/\\(\d{3})/g, (_all, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)));

export function parseOsRelease(text: string): { id: string; version: string; prettyName: string } {
  const of = (key: string): string => {
    const [, quoted, plain] = new RegExp(`^${key}=(?:"([^"]*)"|(.*))$`, 'm').exec(text) ?? [];
    return quoted ?? plain ?? '';
  };
  return {
    id: of('ID') || 'unknown',
    version: of('VERSION_ID'),
    prettyName: of('PRETTY_NAME') || of('NAME'),
  };
}
