import { toErrorInfo } from '../../../../contract/errors.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Progress } from '../../progress.ts';
import { isDeleted, type Points, readPointFile, storedDisk } from './points/points.ts';
import { noteVerified } from './points/verified.ts';
import { whileKept } from './prune.ts';
import { explainError, isDamage } from './trouble.ts';

export interface Verdict {
  uuid: string;
  name: string;
  /** Empty if every byte is what was backed up. */
  problems: string[];
}

/** Name of the point, other than `except`, whose last verification was longest ago. Undefined if there is none. */
export function leastVerified({ good }: Pick<Points, 'good'>, except?: string): string | undefined {
  const others = good.filter(({ manifest }) => manifest.name !== except);
  const [first] = others.sort((one, other) => (one.verified?.at ?? 0) - (other.verified?.at ?? 0));
  return first?.manifest.name;
}

/**
 * Reads these points of a VM completely, compares them with what was backed up, and stores the result beside
 * each. Continues after a damaged point. Leaves out those that were deleted meanwhile.
 */
export async function verify(
  clock: Clock,
  { good, bad }: Points,
  isWanted: (name: string) => boolean,
  { signal, onProgress }: { signal: AbortSignal; onProgress: (progress: Progress) => void },
): Promise<Verdict[]> {
  const verdicts: Verdict[] = bad
    .filter(({ name }) => isWanted(name))
    .map(({ uuid, name, problem }) => ({ uuid, name, problems: [problem] }));
  const wanted = good.filter(({ manifest }) => isWanted(manifest.name));
  const total = wanted.flatMap(({ manifest }) => manifest.disks).reduce((sum, { size }) => sum + size, 0);
  let read = 0;
  const run = {};
  // A vault puts only the first point together, and that is to be the one that an admin would restore.
  for (const point of wanted[0]?.repository.sealOf === undefined ? wanted : wanted.reverse()) {
    const { vm, name, files, disks } = point.manifest;
    const problems: string[] = [];
    const damaged: string[] = [];
    const { repository } = point;
    const isGone = (): Promise<boolean> => isDeleted(repository, { uuid: vm.uuid, name });
    const succeeds = async (work: () => Promise<unknown>): Promise<boolean> => {
      try {
        await work();
        return true;
      } catch (error) {
        const isOfPoint = isDamage(error) || (toErrorInfo(error).kind === 'not-found' && (await isGone()));
        if (signal.aborted || !isOfPoint) throw explainError(error, repository);
        problems.push(toErrorInfo(error).message);
        return false;
      }
    };
    await whileKept(point, clock.now(), async () => {
      for (const { path, sha256 } of files) await succeeds(() => readPointFile(point, path, sha256));
      for (const disk of disks) {
        const before = read;
        const onRead = (bytes: number): void => {
          read += bytes;
          onProgress({ disk: disk.target, share: Math.min(1, read / total), read });
        };
        // Runs on the machine of the repository, so that the data need not be sent here.
        const check = () => repository.verify(storedDisk(good, point, disk), { signal, onRead, run });
        if (!(await succeeds(check))) damaged.push(disk.target);
        // If the disk is damaged, the rest of it was not read.
        read = before + disk.size;
      }
    });
    if (problems.length > 0 && (await isGone())) continue;
    const verified = { at: clock.now(), problems, damaged };
    // Read-only repositories can be verified too.
    await noteVerified(repository, { uuid: vm.uuid, name }, verified).catch(() => undefined);
    verdicts.push({ uuid: vm.uuid, name, problems });
  }
  return verdicts.sort((one, other) => (one.name < other.name ? -1 : 1));
}
