import { sameDiskWarnings } from '../../../../contract/backups/sameDisk.ts';
import type { SeenPlace } from '../../../../contract/console-api/calls/backupCalls.ts';
import { texts } from '../texts/index.ts';

const words = texts.newRepository;

/** What an admin must know before using a place, from what the hosts have `seen` there. */
export function reviewPlace(seen: readonly SeenPlace[], members: readonly string[], isEmbedded: boolean) {
  const missing = missingHosts(seen, members.length > 1 ? members : seen.map(({ host }) => host));
  // The disks of embedded VMs are tiny, and this computer may be busy.
  const slowRate = isEmbedded ? undefined : littleRate(seen);
  // Embedded hosts have one storage for everything.
  const warnings = isEmbedded ? [] : placeWarnings(seen);
  const foreignVms = Math.max(0, ...seen.map(({ place }) => place?.foreignVms ?? 0));
  const hasFlaws = missing.length > 0 || slowRate !== undefined || warnings.length > 0;
  return { seen, missing, slowRate, warnings, foreignVms, hasFlaws };
}

function placeWarnings(seen: readonly SeenPlace[]): { title: string; meaning: string }[] {
  const beside = [...new Set(seen.flatMap(({ place }) => place?.besideVms ?? []))];
  const ofDisks = seen.flatMap(({ place }) => sameDiskWarnings(place ?? {}));
  const [unwritable] = seen.flatMap(({ place }) => place?.unwritable ?? []);
  return [
    ...(beside.length === 0 ? [] : [{ title: words.besideVms, meaning: words.besideVmsMeaning(beside) }]),
    ...new Map(ofDisks.map((warning) => [warning.title, warning])).values(),
    ...(unwritable === undefined ? [] : [{ title: unwritable.message, meaning: words.unwritableMeaning }]),
  ];
}

/** In bytes per second: a backup may read five times as fast by default. */
const slowest = 20 * 2 ** 20;

/** What all hosts together can write per second, if that is little. They tried it at the same time. */
function littleRate(seen: readonly SeenPlace[]): number | undefined {
  const rates = seen.flatMap(({ place }) => place?.rate ?? []);
  const all = rates.reduce((sum, rate) => sum + rate, 0);
  return rates.length > 0 && all < slowest ? Math.max(1, all) : undefined;
}

/** Hosts that do not see the repository that most of them see. */
function missingHosts(seen: readonly SeenPlace[], hosts: readonly string[]): string[] {
  const id = seen.find(({ place }) => place?.id !== undefined)?.place?.id;
  return hosts.filter((host) => seen.find((each) => each.host === host)?.place?.id !== id);
}
