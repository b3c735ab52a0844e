import type { Host } from '../../host.ts';
import { shareKnownPoints } from '../../store/known-points/exchange.ts';
import { withFate, withFound } from '../../store/known-points/record.ts';
import type { Point } from './repository/points/points.ts';
import type { Repository } from './repository/repository.ts';

/** Enters each deletion in the cluster's record of points, so that no host reports it as a loss. */
export const withRecordedDeletions = (repository: Repository, host: Host): Repository => ({
  ...repository,
  willDelete: ({ uuid, name }) =>
    shareKnownPoints(host, repository.id, uuid, (record) =>
      withFate(record, [name], 'deleted', Math.floor(host.clock.now())),
    ),
});

/** Enters the points of one VM at once: this host may die before any other has looked at the repository. */
export async function recordPoints(host: Host, points: readonly Point[]): Promise<void> {
  const last = points.at(-1);
  if (last === undefined) return;
  const { uuid, name } = last.manifest.vm;
  const names = points.map(({ manifest }) => manifest.name);
  await shareKnownPoints(host, last.repository.id, uuid, (record) => withFound(record, name, names));
}
