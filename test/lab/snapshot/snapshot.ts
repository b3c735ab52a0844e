import { mkdir, readdir, rename, rm, utimes } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { MinimeError } from '../../../src/contract/errors.ts';
import { must } from '../command.ts';
import { exists } from '../disks.ts';
import { cachedImage } from '../image/image.ts';
import { Lab } from '../lab.ts';
import { switchOff } from '../lifecycle.ts';
import { withLock } from '../lock.ts';
import { execIn, isPowered } from '../machine/container.ts';
import { prepareRoot } from '../machine/rootfs.ts';
import {
  cacheDirectory,
  hostDirectory,
  keptChanges,
  labDirectory,
  lockPath,
  rootDirectory,
  sharedPath,
  snapshotDirectory,
} from '../names.ts';
import { createState, listLabs, readableState, readState, readStateIn, stateFile } from '../state.ts';
import { readdress } from './readdress.ts';

/** What a lab keeps besides the changes of its hosts: shared disks, the shared directory, keys. */
const parts = ['disks', 'shared', 'ssh'];
const shutdownMs = 180_000;

export const isKept = (snapshot: string): Promise<boolean> =>
  exists(`${snapshotDirectory(snapshot)}/${stateFile}`);

/** Shuts all hosts of a lab down and keeps their disks. Afterwards the lab does not exist any more. */
export async function keepLab(name: string, snapshot: string): Promise<void> {
  await locked(name, async () => {
    const state = await readState(name);
    if (state === undefined) throw new Error(`there is no lab ${name} to keep`);
    await Promise.all(state.hosts.map((host) => shutDown(name, host)));
    await switchOff(name);
    // They belong to earlier versions of the code.
    await removeSnapshots();
    const unfinished = `${snapshot}.new`;
    await mkdir(`${snapshotDirectory(unfinished)}/hosts`, { recursive: true });
    for (const host of state.hosts) {
      await must(['mv', `${hostDirectory(name, host)}/upper`, keptChanges(unfinished, host)]);
    }
    // Comes from the image.
    await rm(`${sharedPath(name)}/boot`, { recursive: true });
    for (const part of [...parts, stateFile]) {
      await must(['mv', `${labDirectory(name)}/${part}`, snapshotDirectory(unfinished)]);
    }
    await rename(snapshotDirectory(unfinished), snapshotDirectory(snapshot));
  });
  await Lab.down(name);
}

/** Switches copies of kept hosts on, as a lab of any name and with addresses of its own. */
export async function restoreLab(
  name: string,
  snapshot: string,
  onProgress: (message: string) => void,
): Promise<Lab> {
  await Lab.down(name, onProgress);
  const hosts = await locked(name, async () => {
    const folder = snapshotDirectory(snapshot);
    const kept = await readStateIn(folder);
    if (kept === undefined) throw new Error(`${folder} has no lab`);
    const { slot, ...rest } = kept;
    const state = await createState({ ...rest, name, snapshot });
    const now = new Date();
    await utimes(folder, now, now);
    for (const part of parts) {
      await must(['cp', '--archive', '--sparse=always', `${folder}/${part}`, labDirectory(name)]);
    }
    if (state.slot !== slot) {
      const image = await cachedImage(state.image);
      for (const host of state.hosts) {
        await prepareRoot(state, host, image);
        await readdress(rootDirectory(name, host), slot, state.slot);
      }
    }
    return state.hosts.length;
  });
  return await Lab.up({ name, hosts, onProgress });
}

const locked = <T>(name: string, work: () => Promise<T>): Promise<T> =>
  withLock(lockPath(name), () => undefined, work);

async function shutDown(lab: string, host: string): Promise<void> {
  await execIn(lab, host, ['systemctl', 'poweroff']);
  const deadline = Date.now() + shutdownMs;
  while (await isPowered(lab, host)) {
    if (Date.now() > deadline) {
      throw new MinimeError({
        kind: 'timeout',
        host,
        message: `The lab host ${host} did not shut down within ${shutdownMs / 1000} seconds.`,
      });
    }
    await sleep(200);
  }
}

/** Removes all snapshots except those that a lab runs from. */
export async function removeSnapshots(): Promise<void> {
  const states = await Promise.all((await listLabs()).map(readableState));
  const used = new Set(states.map((state) => state?.snapshot));
  for (const entry of await readdir(cacheDirectory)) {
    if (entry.includes('.deployed-') && !used.has(entry)) {
      await rm(snapshotDirectory(entry), { recursive: true, force: true });
    }
  }
}
