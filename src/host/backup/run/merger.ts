import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import type { Host } from '../../host.ts';
import { exclusivelyOr } from '../../util/exclusively.ts';
import { signingKeys } from '../targets/repository/key.ts';
import { foldSlice, mergePoint } from '../targets/repository/mergePoint.ts';
import { type Point, pointsOf } from '../targets/repository/points/points.ts';
import { finishMerges, type Merger } from '../targets/repository/prune.ts';
import { type MergeOptions, type Repository, writable } from '../targets/repository/repository.ts';
import { withExplainedErrors } from '../targets/repository/trouble.ts';
import { hasDiedHere, inTurn, writerOf } from './inTurn.ts';

/** Undefined if points cannot be merged there. */
export function mergerOf(host: Host, repository: Repository, options: MergeOptions): Merger | undefined {
  const { merging } = repository;
  if (merging === undefined) return undefined;
  return async (uuid, names, isStillUnwanted) => {
    const place = { repository, merging, keys: await signingKeys(host) };
    const { signal, onProgress } = options;
    const mergeAll = async (): Promise<string[]> => {
      const [merged, errors]: [string[], unknown[]] = [[], []];
      const before = await pointsOf(repository, uuid, place.keys);
      const parts = (before.leaving ?? [])
        .map(({ manifest }) => manifest.name)
        .filter((name) => names.includes(name));
      const steps = Math.max(0, parts.length - 1) + names.length;
      let step = 0;
      const nextStep = (): MergeOptions => {
        const done = step++;
        return { signal, onProgress: (share) => onProgress((done + share) / steps) };
      };
      for (const name of parts.slice(0, -1)) {
        signal.throwIfAborted();
        await foldSlice(place, before, name, nextStep()).catch((error: unknown) => errors.push(error));
      }
      for (const name of [...parts.reverse(), ...names.filter((each) => !parts.includes(each))]) {
        signal.throwIfAborted();
        const points = await pointsOf(repository, uuid, place.keys);
        const leaving = points.leaving?.find(({ manifest }) => manifest.name === name);
        const point = leaving ?? points.good.find(({ manifest }) => manifest.name === name);
        if (point === undefined || (leaving === undefined && !(await isStillUnwanted(point)))) continue;
        try {
          await mergePoint(place, points, point, nextStep());
          merged.push(name);
        } catch (error) {
          // One that cannot be merged must not keep the others, night after night.
          if (signal.aborted) throw error;
          errors.push(error);
        }
      }
      if (errors.length > 0) throw errors[0];
      return merged;
    };
    const turn = {
      clock: host.clock,
      writer: await writerOf(host, 'merge'),
      signal,
      isDead: hasDiedHere(host, uuid, ['backup', 'copy']),
    };
    return await exclusivelyOr(host, `backup-merge-${uuid}`, { waitS: 0, occupied }, () =>
      inTurn(repository, uuid, turn, mergeAll),
    );
  };
}

/** After a backup without a retention: merges its slices, and what an earlier merge has left. Resolves with warnings. */
export async function mergeParts(
  host: Host,
  { repository, manifest }: Point,
  options: MergeOptions,
): Promise<string[]> {
  try {
    const points = await pointsOf(repository, manifest.vm.uuid, await signingKeys(host));
    await withExplainedErrors(repository, () =>
      finishMerges(points, mergerOf(host, writable(repository), options)),
    );
    return [];
  } catch (error) {
    return [`The restore point is good, but its parts are not merged yet. ${toErrorInfo(error).message}`];
  }
}

const occupied = new MinimeError({
  kind: 'busy',
  message: 'This host is merging restore points of this VM already.',
  remedy: 'Wait until that has finished.',
});

export const mergeWaits = (point: string): MinimeError =>
  new MinimeError({
    kind: 'busy',
    message: `The restore point ${point} cannot be deleted now.`,
    cause: 'An earlier merge of this VM is not finished yet, or another host was writing for it.',
    remedy:
      'Try again after the next backup, or use "vmcl backup delete", which waits for as long as it takes.',
  });
