import { useState } from 'react';
import type { SeenPlace } from '../../../../contract/console-api/calls/backupCalls.ts';
import { embeddedBackupMachine } from '../../../../contract/console-api/embedded.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectEmbeddedSharesNothing } from '../../../store/selectors/embedded.ts';
import { texts } from '../texts/index.ts';
import { diskNameFor, type NewPlace, type PlaceForm } from './placeForm.ts';
import { reviewPlace } from './placeReview.ts';

const words = texts.newRepository;

export type NewPlaceState = ReturnType<typeof useNewPlace>;

/** The place of a new repository: what the admin has entered, and what the hosts have found there. */
export function useNewPlace(members: readonly string[], isEmbedded: boolean, isRecovery: boolean) {
  const call = useCall();
  const needsMachine = useConsole(selectEmbeddedSharesNothing) && isEmbedded;
  const { machine: address, ...login } = embeddedBackupMachine;
  const [form, setForm] = useState<PlaceForm>({
    kind: 'folder',
    folder: isEmbedded ? '/shared/backup' : '',
    address: '',
    port: '',
    user: '',
    disk: null,
    confirmed: '',
    ...(needsMachine && { kind: 'machine', address, ...login }),
  });
  /** The folder, and what the hosts see in it, while the admin still has to decide about it. */
  const [undecided, setUndecided] = useState<{ folder: string; seen: readonly SeenPlace[] }>();
  // A forged restore point can give root on the host, so trust is never the default, not even in a recovery.
  const [trusts, setTrusts] = useState(false);
  /** Returns the repository's folder. If the hosts have mounted that, `look` creates the repository later. */
  const prepare = async (clusterId: string, place: NewPlace, name: string): Promise<string> => {
    if (place.kind === 'folder') return place.folder;
    if (place.kind === 'disk') {
      const { device } = place;
      return (await call('backups.makeDisk', { clusterId, name: diskNameFor(name), device })).folder;
    }
    const { machine, folder } = place;
    return (await call('backups.prepareMachine', { clusterId, machine, folder })).folder;
  };
  const look = async (clusterId: string, folder: string, make: boolean): Promise<readonly SeenPlace[]> => {
    const { hosts } = await call('backups.look', { clusterId, folder, make });
    const [first] = hosts;
    if (isRecovery && first?.place?.holds !== 'repository')
      throw new MinimeError(first?.error ?? { kind: 'not-found', ...words.noRepository(folder) });
    return hosts;
  };
  const trust = async (clusterId: string, folder: string): Promise<void> => {
    let { after } = await call('backups.trust', { clusterId, folder });
    while (after !== null) ({ after } = await call('backups.trust', { clusterId, folder, after }));
  };
  /** Resolves with the folder, or with undefined if the admin must read `review` first, and submit again. */
  const setUp = async (clusterId: string, place: NewPlace, name: string): Promise<string | undefined> => {
    if (undecided !== undefined) {
      if (trusts) await trust(clusterId, undecided.folder);
      else if (isRecovery && reviewPlace(undecided.seen, members, isEmbedded).foreignVms > 0)
        throw new MinimeError({ kind: 'not-permitted', ...texts.foreign.untrusted });
      return undecided.folder;
    }
    const folder = await prepare(clusterId, place, name);
    const seen = await look(clusterId, folder, place.kind === 'folder' && !isRecovery);
    const { hasFlaws, foreignVms } = reviewPlace(seen, members, isEmbedded);
    if (!hasFlaws && foreignVms === 0) return folder;
    setUndecided({ folder, seen });
    return undefined;
  };
  const change = (part: Partial<PlaceForm>) => {
    setForm((now) => ({ ...now, ...part }));
    setUndecided(undefined);
    setTrusts(false);
  };
  const review = undecided && reviewPlace(undecided.seen, members, isEmbedded);
  return { form, change, review, trusts, setTrusts, setUp };
}
