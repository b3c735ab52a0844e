import { MinimeError } from '../../../src/contract/errors.ts';
import { runRecordFile } from '../../../src/host/cluster/quorum-disk/runRecord.ts';
import { commit } from '../../../src/host/store/homeState.ts';
import { writeAtomically } from '../../../src/host/util/atomicFile.ts';
import { namesIn, readIfExists } from '../../../src/host/util/filesIfThere.ts';
import type { Boot } from '../world/machine.ts';
import type { Trial } from './trial.ts';

/*
 * These functions use the copied quorum disks as Pacemaker and the agent do. Each change adds a file, and
 * appends its ID to the run record, which may also travel through the CIB.
 */

const recordIn = async (folder: string): Promise<string[]> =>
  (await readIfExists(`${folder}/${runRecordFile}`))?.split(' ') ?? [];

async function factsIn(folder: string): Promise<string[]> {
  const facts = await recordIn(folder);
  for (const name of await namesIn(`${folder}/definitions`))
    facts.push(`${name}=${await readIfExists(`${folder}/definitions/${name}`)}`);
  return facts;
}

export const change = (trial: Trial, boot: Boot, home: string): Promise<boolean> => {
  const ledger = trial.ledgerOf(home);
  const id = trial.newId();
  const facts = [id, `${id}.xml=${id}`];
  return trial.attempt(boot, 'commit', `${id} to ${home}`, async ({ host }) => {
    await commit(host, { home, lock: 'sync' }, async (disk) => {
      if (disk === undefined) throw new MinimeError({ kind: 'not-found', message: 'It is not mounted.' });
      ledger.writes(...facts);
      await writeAtomically(`${disk.folder}/definitions/${id}.xml`, id);
      await writeAtomically(
        `${disk.folder}/${runRecordFile}`,
        [...(await recordIn(disk.folder)), id].join(' '),
      );
    });
    ledger.counts(facts);
  });
};

/** Mounts a disk. An earlier holder may still have it, as after a fencing that had no effect. */
export const mount = (trial: Trial, boot: Boot, home: string): Promise<boolean> =>
  trial.attempt(boot, 'mount', home, ({ host }) =>
    // Pacemaker runs one action of a resource at a time on a host.
    host.exclusively(`mount-${home}`, async () => {
      if (boot.mounts.has(home)) return;
      const ledger = trial.ledgerOf(home);
      const judge = ledger.beginRead();
      await host.quorumDisks.mount(home);
      const shown = await factsIn(host.quorumDisks.folderOf(home));
      const wrong = judge(shown);
      if (wrong !== undefined) trial.fail(`A mount of ${home} on ${boot.machine.name} ${wrong}`);
      // The holder acts on what it has found, so no later holder may miss that.
      ledger.counts(shown);
    }),
  );

export const unmount = (trial: Trial, boot: Boot, home: string): Promise<boolean> =>
  trial.attempt(boot, 'unmount', home, ({ host }) =>
    host.exclusively(`mount-${home}`, () => host.quorumDisks.unmount(home)),
  );

/** Unmounts a disk on all hosts. Resolves with true if none has it any more. */
export async function release(trial: Trial, home: string): Promise<boolean> {
  const holders = trial.world.boots.filter(({ mounts }) => mounts.has(home));
  return (await Promise.all(holders.map((boot) => unmount(trial, boot, home)))).every(Boolean);
}
